#include "config/tls_settings.h"

#include <limits>
#include <utility>

#include "base/log.h"

namespace torc {
namespace {

constexpr ConfigChoice kClientCertificates[] = {
    {"no", static_cast<int>(TlsClientCertificates::kNo)},
    {"yes", static_cast<int>(TlsClientCertificates::kYes)},
    {"optional", static_cast<int>(TlsClientCertificates::kOptional)}};

}  // namespace

TlsSettings::TlsSettings(ConfigRegistry& config, ConfigApply listen_again) {
  constexpr int64_t kInt32Max = std::numeric_limits<int32_t>::max();
  const ConfigApply apply = [this] { return Apply(); };
  config.Integer({.name = "tls-port", .min = 0, .max = 65535}, &port_,
                 [this, listen = std::move(listen_again)] {
                   TORC_RETURN_IF_ERROR(Apply());
                   return listen();
                 });
  config.YesNo({.name = "tls-http"}, &for_http_, apply);
  config.YesNo({.name = "tls-cluster", .immutable = true}, &for_bus_);
  config.Text({.name = "tls-cert-file"}, &options_.certificate_file, apply);
  config.Text({.name = "tls-key-file"}, &options_.key_file, apply);
  config.Text({.name = "tls-key-file-pass", .sensitive = true}, &options_.key_password, apply);
  config.Text({.name = "tls-client-cert-file"}, &options_.client_certificate_file, apply);
  config.Text({.name = "tls-client-key-file"}, &options_.client_key_file, apply);
  config.Text({.name = "tls-client-key-file-pass", .sensitive = true},
              &options_.client_key_password, apply);
  config.Text({.name = "tls-ca-cert-file"}, &options_.trusted_file, apply);
  config.Text({.name = "tls-ca-cert-dir"}, &options_.trusted_directory, apply);
  config.Text({.name = "tls-dh-params-file"}, &options_.dh_params_file, apply);
  config.Enum({.name = "tls-auth-clients"}, kClientCertificates, &options_.client_certificates,
              apply);
  config.Text({.name = "tls-protocols"}, &options_.protocols, apply);
  config.Text({.name = "tls-ciphers"}, &options_.ciphers, apply);
  config.Text({.name = "tls-ciphersuites"}, &options_.cipher_suites, apply);
  config.YesNo({.name = "tls-prefer-server-ciphers"}, &options_.prefer_server_ciphers, apply);
  config.YesNo({.name = "tls-session-caching"}, &options_.session_caching, apply);
  config.Integer({.name = "tls-session-cache-size", .min = 0, .max = kInt32Max},
                 &options_.session_cache_size, apply);
  config.Integer({.name = "tls-session-cache-timeout", .min = 0, .max = kInt32Max},
                 &options_.session_cache_timeout_s, apply);
  config.Integer({.name = "tls-auto-reload-interval", .min = 0, .max = kInt32Max},
                 &reload_interval_s_);
}

Status TlsSettings::Start() {
  files_state_ = TlsFilesState(options_);
  if (port_ == 0 && !for_http_) {
    Use(nullptr);
    return Status::Ok();
  }
  auto made = TlsContext::Create(options_);
  if (!made.ok()) return made.status();
  Use(std::move(made).value());
  return Status::Ok();
}

void TlsSettings::EverySecond() {
  if (reload_interval_s_ == 0 || ++seconds_since_look_ < reload_interval_s_) return;
  seconds_since_look_ = 0;
  const bool used = context_ != nullptr || peer_context_ != nullptr;
  if (!used || TlsFilesState(options_) == files_state_) return;
  if (Apply().ok()) {
    Log(LogLevel::kNotice, "The files of TLS have changed: new connections use the new ones.");
  } else {
    Log(LogLevel::kWarning,
        "The files of TLS have changed and are of no use: the certificate that was read before "
        "stays in use. Check that certificate and key belong together");
  }
}

StatusOr<const TlsContext*> TlsSettings::StartBus(std::function<void(const TlsContext*)> changed) {
  if (!for_bus_) return nullptr;
  return StartPeers(std::move(changed));
}

StatusOr<const TlsContext*> TlsSettings::StartPeers(
    std::function<void(const TlsContext*)> changed) {
  if (peer_context_ == nullptr) TORC_RETURN_IF_ERROR(StartPeersAgain());
  peers_changed_.push_back(std::move(changed));
  return peer_context_.get();
}

Status TlsSettings::StartPeersAgain() {
  TlsOptions options = options_;
  options.client_certificates = TlsClientCertificates::kYes;
  auto made = TlsContext::Create(options);
  if (!made.ok()) return made.status();
  Keep(std::exchange(peer_context_, std::move(made).value()));
  NoteExpiry();
  return Status::Ok();
}

void TlsSettings::Keep(std::unique_ptr<TlsContext> replaced) {
  if (replaced != nullptr) replaced_.push_back(std::move(replaced));
  if (replaced_.size() > kReplacedMax) replaced_.pop_front();
}

void TlsSettings::Use(std::unique_ptr<TlsContext> context) {
  Keep(std::exchange(context_, std::move(context)));
  NoteExpiry();
}

void TlsSettings::NoteExpiry() {
  const TlsContext* const used = context_ != nullptr ? context_.get() : peer_context_.get();
  const std::lock_guard lock(expiry_mutex_);
  expiry_ = used != nullptr ? used->expiry() : TlsExpiry();
}

TlsExpiry TlsSettings::expiry() const {
  const std::lock_guard lock(expiry_mutex_);
  return expiry_;
}

Status TlsSettings::Apply() {
  Status started = Start();
  if (started.ok() && peer_context_ != nullptr) started = StartPeersAgain();
  if (started.ok()) {
    for (const auto& changed : peers_changed_) changed(peer_context_.get());
    return started;
  }
  Log(LogLevel::kWarning, "%s", started.message().c_str());
  return Status::InvalidArgument("Unable to update TLS configuration. Check server logs.");
}

}  // namespace torc
