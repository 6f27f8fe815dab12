#include "features/admin/access.h"

#include <array>

#include "command/context.h"
#include "command/observers/client_line.h"

namespace torc {

bool AllowedBySetting(const CommandContext& context, std::string_view setting_value) {
  return setting_value == "yes" ||
         (setting_value == "local" && IsLocalCaller(context.services, context.session));
}

std::string SettingText(const Services& services, std::string_view name,
                        std::string_view fallback) {
  const std::array<std::string_view, 1> names = {name};
  const auto values = services.process->config->Get(names);
  return values.empty() ? std::string(fallback) : values[0].value;
}

}  // namespace torc
