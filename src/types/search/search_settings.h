#pragma once

// The settings of queries, which CONFIG and FT.CONFIG know under different names, and INFO's section.

#include <cstdint>

namespace torc {

class ConfigRegistry;
class InfoSections;
struct Services;

// What holds for a query that does not say otherwise.
struct SearchSettings {
  static SearchSettings Of(const Services& services);

  int dialect = 1;
  int64_t timeout_ms = 0;  // 0: no limit
};

void DeclareSearchSettings(ConfigRegistry& config);
// `services` must outlive the sections.
void RegisterSearchInfo(InfoSections& info, const Services* services);

}  // namespace torc
