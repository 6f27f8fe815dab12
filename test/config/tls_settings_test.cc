#include "config/tls_settings.h"

#include <doctest/doctest.h>

#include <filesystem>
#include <string>
#include <utility>

#include "support/tls_identity.h"

namespace torc {
namespace {

struct Fixture {
  TlsIdentity used;
  ConfigRegistry registry;
  TlsSettings tls{registry, [] { return Status::Ok(); }};

  Fixture() {
    Set("tls-auth-clients", "no");
    Set("tls-cert-file", used.certificate_file());
    Set("tls-key-file", used.key_file());
    Set("tls-port", "6380");
    REQUIRE(tls.context() != nullptr);
  }
  void Set(const std::string& name, const std::string& value) {
    const ConfigPair pair{name, value};
    const Status set = registry.Set({&pair, 1}, ProtectedConfigs::kAllow);
    REQUIRE_MESSAGE(set.ok(), set.message());
  }
  // Puts another file where one that is used was, as tools do that renew certificates.
  static void Replace(const std::string& path, const std::string& with) {
    std::filesystem::copy_file(with, path + ".new");
    std::filesystem::rename(path + ".new", path);
  }
};

TEST_CASE("files that have changed are read again, if they are any good") {
  Fixture f;
  const TlsIdentity renewed;
  const TlsContext* const first = f.tls.context();
  Fixture::Replace(f.used.certificate_file(), renewed.certificate_file());
  f.tls.EverySecond();
  CHECK(f.tls.context() == first);  // nobody has asked for it
  f.Set("tls-auto-reload-interval", "2");
  f.tls.EverySecond();
  f.tls.EverySecond();
  CHECK(f.tls.context() == first);  // the certificate is there, its key is not yet
  Fixture::Replace(f.used.key_file(), renewed.key_file());
  f.tls.EverySecond();
  CHECK(f.tls.context() == first);
  f.tls.EverySecond();
  const TlsContext* const second = f.tls.context();
  CHECK(second != first);
  for (int i = 0; i < 4; ++i) f.tls.EverySecond();
  CHECK(f.tls.context() == second);
}

TEST_CASE("all who connect to other servers hear of a new certificate") {
  Fixture f;
  f.Set("tls-ca-cert-file", f.used.certificate_file());
  const TlsContext* of_bus = nullptr;
  const TlsContext* of_links = nullptr;
  const auto first = f.tls.StartPeers([&](const TlsContext* changed) { of_bus = changed; });
  REQUIRE(first.ok());
  REQUIRE(f.tls.StartPeers([&](const TlsContext* changed) { of_links = changed; }).ok());
  f.Set("tls-session-cache-size", "7");
  CHECK(of_links != nullptr);
  CHECK(of_links != *first);
  CHECK(of_bus == of_links);
}

}  // namespace
}  // namespace torc
