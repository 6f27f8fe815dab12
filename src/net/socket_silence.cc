#include "net/socket_silence.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

namespace torc {

std::optional<int64_t> SocketSilenceMs(int descriptor) {
  tcp_info info{};
  socklen_t size_bytes = sizeof(info);
  if (getsockopt(descriptor, IPPROTO_TCP, TCP_INFO, &info, &size_bytes) != 0) return std::nullopt;
  return info.tcpi_last_data_recv;
}

}  // namespace torc
