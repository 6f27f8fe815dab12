#pragma once

#include <string>
#include <vector>

#include "command/spec/doc_syntax.h"

namespace torc {

// The tree as text again, in the form that ParseSyntax reads.
std::string SyntaxText(const std::vector<DocArgument>& arguments);

}  // namespace torc
