#pragma once

// TlsContext: what all TLS connections of a server have in common, those that it accepts and those
// that it begins: its certificate and key, whom it trusts, protocols and ciphers. Made from options as a whole; a changed option makes a new one.
// Sessions hold what they need of the context they began with, so a server may replace it at any
// time: connections that are open go on, new ones use the new.
//
// Only tls_context.cc and tls_session.cc include OpenSSL's headers.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "torc/status.h"

struct ssl_ctx_st;

namespace torc {

enum class TlsClientCertificates : uint8_t { kNo, kYes, kOptional };

// Redis's settings. Files are PEM.
struct TlsOptions {
  std::string certificate_file;
  std::string key_file;
  std::string key_password;
  // What is presented where a connection is begun; empty: the same.
  std::string client_certificate_file;
  std::string client_key_file;
  std::string client_key_password;
  std::string trusted_file;       // certificates of authorities
  std::string trusted_directory;  // the same, by the names that c_rehash makes
  std::string dh_params_file;
  // What is asked of the peer. A server always presents its certificate: who begins a connection
  // checks it unless this is kNo.
  TlsClientCertificates client_certificates = TlsClientCertificates::kYes;
  std::string protocols;      // "TLSv1.2 TLSv1.3"; empty: these two
  std::string ciphers;        // of TLS 1.2 and before, as OpenSSL writes them; empty: its choice
  std::string cipher_suites;  // of TLS 1.3
  bool prefer_server_ciphers = false;
  bool session_caching = true;
  int64_t session_cache_size = 20480;  // sessions
  int64_t session_cache_timeout_s = 300;
};

// Differs from what it was once a file that the options name was written or replaced. Of a folder
// this shows what was added, renamed or removed.
std::string TlsFilesState(const TlsOptions& options);

// When the first certificate of each kind expires, in Unix time.
struct TlsExpiry {
  std::optional<int64_t> server_s;     // of the whole chain
  std::optional<int64_t> client_s;     // likewise; nothing without a certificate of its own
  std::optional<int64_t> authority_s;  // of trusted_file
};

class TlsContext {
 public:
  // Reads the files. The message of an error is for the operator's log.
  static StatusOr<std::unique_ptr<TlsContext>> Create(const TlsOptions& options);
  ~TlsContext();
  TlsContext(const TlsContext&) = delete;
  TlsContext& operator=(const TlsContext&) = delete;

  const TlsExpiry& expiry() const { return expiry_; }

  // For tls_session.cc.
  ssl_ctx_st* accepting() const { return accepting_; }
  ssl_ctx_st* connecting() const { return connecting_ != nullptr ? connecting_ : accepting_; }

 private:
  TlsContext() = default;
  TlsExpiry expiry_;
  ssl_ctx_st* accepting_ = nullptr;
  ssl_ctx_st* connecting_ = nullptr;  // null without a certificate of its own
};

}  // namespace torc
