#include "net/tls_context.h"

#include <openssl/decoder.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <sys/stat.h>

#include <algorithm>
#include <cstring>
#include <ctime>
#include <string_view>

#include "base/text.h"

namespace torc {
namespace {

// What a client may send as its chain of certificates.
constexpr long kCertificateBytesMax = long{64} << 10;

// `what`, and OpenSSL's reason: the first of its errors is the cause ("no start line", "bad decrypt",
// "No such file or directory"), the later ones say only who passed it on.
Status TlsError(const std::string& what) {
  const unsigned long code = ERR_peek_error();
  char text[256] = "";
  ERR_error_string_n(code, text, sizeof(text));
  const char* const reason =
      ERR_SYSTEM_ERROR(code) ? std::strerror(ERR_GET_REASON(code)) : ERR_reason_error_string(code);
  ERR_clear_error();
  return Status::InvalidArgument(what + ": " + (reason == nullptr ? text : reason));
}

int GivePassword(char* out, int room, int /*writing*/, void* data) {
  const auto& password = *static_cast<const std::string*>(data);
  if (password.size() > static_cast<size_t>(room)) return -1;
  std::copy(password.begin(), password.end(), out);
  return static_cast<int>(password.size());
}

Status SetProtocols(SSL_CTX* context, const std::string& protocols) {
  struct Protocol {
    std::string_view name;
    uint64_t off;
  };
  constexpr Protocol kProtocols[] = {{"TLSv1", SSL_OP_NO_TLSv1},
                                     {"TLSv1.1", SSL_OP_NO_TLSv1_1},
                                     {"TLSv1.2", SSL_OP_NO_TLSv1_2},
                                     {"TLSv1.3", SSL_OP_NO_TLSv1_3}};
  uint64_t off = SSL_OP_NO_SSLv3;
  for (const Protocol& each : kProtocols) off |= each.off;
  std::string_view wanted = protocols;
  if (wanted.empty()) wanted = "TLSv1.2 TLSv1.3";
  for (const std::string_view word : Split(wanted, ' ')) {
    if (word.empty()) continue;
    const auto* known =
        std::find_if(std::begin(kProtocols), std::end(kProtocols),
                     [word](const Protocol& each) { return EqualsIgnoreCase(each.name, word); });
    if (known == std::end(kProtocols)) {
      return Status::InvalidArgument(
          "Invalid tls-protocols specified. Use a combination of TLSv1, TLSv1.1, TLSv1.2 and "
          "TLSv1.3.");
    }
    off &= ~known->off;
  }
  SSL_CTX_set_options(context, off);
  return Status::Ok();
}

struct OwnCertificate {
  std::string settings;  // how their names begin
  std::string certificate_file;
  std::string key_file;
  std::string key_password;
};

Status LoadOwnCertificate(SSL_CTX* context, const OwnCertificate& own) {
  if (own.certificate_file.empty()) {
    return Status::InvalidArgument("No " + own.settings + "cert-file configured!");
  }
  if (own.key_file.empty())
    return Status::InvalidArgument("No " + own.settings + "key-file configured!");
  const char* certificate = own.certificate_file.c_str();
  if (SSL_CTX_use_certificate_chain_file(context, certificate) != 1) {
    return TlsError("Failed to load certificate: " + own.certificate_file);
  }
  SSL_CTX_set_default_passwd_cb(context, GivePassword);
  SSL_CTX_set_default_passwd_cb_userdata(context, const_cast<std::string*>(&own.key_password));
  const bool loaded =
      SSL_CTX_use_PrivateKey_file(context, own.key_file.c_str(), SSL_FILETYPE_PEM) == 1;
  // The options end before the context does.
  SSL_CTX_set_default_passwd_cb(context, nullptr);
  SSL_CTX_set_default_passwd_cb_userdata(context, nullptr);
  if (!loaded) {
    const std::string hint =
        own.key_password.empty() ? "" : " (with the password of " + own.settings + "key-file-pass)";
    return TlsError("Failed to load private key: " + own.key_file + hint);
  }
  if (SSL_CTX_check_private_key(context) != 1) {
    return TlsError("The private key does not belong to the certificate");
  }
  return Status::Ok();
}

Status SetTrust(SSL_CTX* context, const TlsOptions& options) {
  const char* file = options.trusted_file.empty() ? nullptr : options.trusted_file.c_str();
  const char* folder =
      options.trusted_directory.empty() ? nullptr : options.trusted_directory.c_str();
  if (file == nullptr && folder == nullptr) {
    if (options.client_certificates == TlsClientCertificates::kNo) return Status::Ok();
    return Status::InvalidArgument(
        "Either tls-ca-cert-file or tls-ca-cert-dir must be specified when tls-cluster, "
        "tls-replication or tls-auth-clients are enabled!");
  }
  if (SSL_CTX_load_verify_locations(context, file, folder) != 1) {
    return TlsError("Failed to configure CA certificate(s) file/directory");
  }
  int mode = SSL_VERIFY_NONE;
  if (options.client_certificates != TlsClientCertificates::kNo) mode = SSL_VERIFY_PEER;
  if (options.client_certificates == TlsClientCertificates::kYes) {
    mode |= SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
  }
  SSL_CTX_set_verify(context, mode, nullptr);
  SSL_CTX_set_max_cert_list(context, kCertificateBytesMax);
  return Status::Ok();
}

Status SetDhParams(SSL_CTX* context, const std::string& path) {
  SSL_CTX_set_dh_auto(context, 1);
  if (path.empty()) return Status::Ok();
  const std::unique_ptr<BIO, decltype(&BIO_free)> file(BIO_new_file(path.c_str(), "r"), &BIO_free);
  if (file == nullptr) return TlsError(path + ": failed to read DH parameters");
  EVP_PKEY* params = PEM_read_bio_Parameters(file.get(), nullptr);
  if (params == nullptr) return TlsError(path + ": failed to read DH parameters");
  if (SSL_CTX_set0_tmp_dh_pkey(context, params) == 1) return Status::Ok();
  EVP_PKEY_free(params);
  return TlsError(path + ": failed to load DH parameters");
}

Status SetCiphers(SSL_CTX* context, const TlsOptions& options) {
  const char* ciphers = options.ciphers.c_str();
  if (*ciphers != '\0' && SSL_CTX_set_cipher_list(context, ciphers) != 1) {
    return TlsError("Failed to configure ciphers: " + options.ciphers);
  }
  const char* suites = options.cipher_suites.c_str();
  if (*suites != '\0' && SSL_CTX_set_ciphersuites(context, suites) != 1) {
    return TlsError("Failed to configure ciphersuites: " + options.cipher_suites);
  }
  if (options.prefer_server_ciphers) {
    SSL_CTX_set_options(context, SSL_OP_CIPHER_SERVER_PREFERENCE);
  }
  return Status::Ok();
}

void SetSessions(SSL_CTX* context, const TlsOptions& options) {
  // Also where none is resumed: a client may offer one from before that was so, and with client
  // certificates OpenSSL fails the handshake of who has no name for its sessions.
  constexpr unsigned char kId[] = "torc";
  SSL_CTX_set_session_id_context(context, kId, sizeof(kId) - 1);
  if (!options.session_caching) {
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_options(context, SSL_OP_NO_TICKET);
    SSL_CTX_set_num_tickets(context, 0);
    return;
  }
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_SERVER);
  SSL_CTX_sess_set_cache_size(context, options.session_cache_size);
  SSL_CTX_set_timeout(context, options.session_cache_timeout_s);
}

// `*made` is the caller's to free, after an error too.
Status MakeContext(const TlsOptions& options, const OwnCertificate& own, SSL_CTX** made) {
  ERR_clear_error();
  SSL_CTX* const context = *made = SSL_CTX_new(TLS_method());
  if (context == nullptr) return TlsError("OpenSSL has no context to give");
  SSL_CTX_set_options(
      context, SSL_OP_NO_COMPRESSION | SSL_OP_NO_RENEGOTIATION | SSL_OP_IGNORE_UNEXPECTED_EOF);
  // An idle connection gives its buffers back.
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
  TORC_RETURN_IF_ERROR(SetProtocols(context, options.protocols));
  TORC_RETURN_IF_ERROR(LoadOwnCertificate(context, own));
  TORC_RETURN_IF_ERROR(SetTrust(context, options));
  TORC_RETURN_IF_ERROR(SetDhParams(context, options.dh_params_file));
  TORC_RETURN_IF_ERROR(SetCiphers(context, options));
  SetSessions(context, options);
  return Status::Ok();
}

void KeepEarlierExpiry(const X509* certificate, std::optional<int64_t>* unix_s) {
  std::tm end{};
  if (certificate == nullptr || ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &end) != 1) return;
  *unix_s = std::min<int64_t>(unix_s->value_or(INT64_MAX), timegm(&end));
}

std::optional<int64_t> ExpiryOfChain(SSL_CTX* context) {
  std::optional<int64_t> unix_s;
  KeepEarlierExpiry(SSL_CTX_get0_certificate(context), &unix_s);
  STACK_OF(X509)* chain = nullptr;
  SSL_CTX_get0_chain_certs(context, &chain);
  for (int i = 0; i < sk_X509_num(chain); ++i) KeepEarlierExpiry(sk_X509_value(chain, i), &unix_s);
  return unix_s;
}

std::optional<int64_t> ExpiryOfAuthorities(const SSL_CTX* context) {
  std::optional<int64_t> unix_s;
  const auto* const all = X509_STORE_get0_objects(SSL_CTX_get_cert_store(context));
  for (int i = 0; i < sk_X509_OBJECT_num(all); ++i) {
    KeepEarlierExpiry(X509_OBJECT_get0_X509(sk_X509_OBJECT_value(all, i)), &unix_s);
  }
  return unix_s;
}

}  // namespace

std::string TlsFilesState(const TlsOptions& options) {
  std::string state;
  for (const std::string* path :
       {&options.certificate_file, &options.key_file, &options.client_certificate_file,
        &options.client_key_file, &options.trusted_file, &options.trusted_directory,
        &options.dh_params_file}) {
    struct stat file = {};
    if (path->empty() || ::stat(path->c_str(), &file) != 0) file = {};
    state +=
        Format("%llu %llu %lld %lld.%09ld\n", static_cast<unsigned long long>(file.st_dev),
               static_cast<unsigned long long>(file.st_ino), static_cast<long long>(file.st_size),
               static_cast<long long>(file.st_mtim.tv_sec), file.st_mtim.tv_nsec);
  }
  return state;
}

StatusOr<std::unique_ptr<TlsContext>> TlsContext::Create(const TlsOptions& options) {
  std::unique_ptr<TlsContext> made(new TlsContext());
  TORC_RETURN_IF_ERROR(MakeContext(
      options, {"tls-", options.certificate_file, options.key_file, options.key_password},
      &made->accepting_));
  made->expiry_.server_s = ExpiryOfChain(made->accepting_);
  made->expiry_.authority_s = ExpiryOfAuthorities(made->accepting_);
  if (options.client_certificate_file.empty()) return made;
  TORC_RETURN_IF_ERROR(MakeContext(options,
                                   {"tls-client-", options.client_certificate_file,
                                    options.client_key_file, options.client_key_password},
                                   &made->connecting_));
  made->expiry_.client_s = ExpiryOfChain(made->connecting_);
  return made;
}

TlsContext::~TlsContext() {
  SSL_CTX_free(accepting_);
  SSL_CTX_free(connecting_);
}

}  // namespace torc
