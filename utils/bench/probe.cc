#include "probe.h"

#include <poll.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <numeric>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "clock_ns.h"

namespace torc::bench {
namespace {

constexpr int kSilenceMaxMs = 30'000;
constexpr size_t kPageBytes = 4096;
constexpr size_t kTickLogBytes = 32 * kPageBytes;

// The times of the ticks that the log has between two of its places.
void ReadTicks(const perf_event_mmap_page& log, uint64_t from, uint64_t to,
               std::vector<uint64_t>* times_ns) {
  const char* const ring = reinterpret_cast<const char*>(&log) + kPageBytes;
  while (from < to) {
    const auto header = LoadLe<perf_event_header>(ring + from % kTickLogBytes);
    if (header.type == PERF_RECORD_SAMPLE) {
      times_ns->push_back(LoadLe<uint64_t>(ring + (from + sizeof(header)) % kTickLogBytes));
    }
    from += header.size;
  }
}

}  // namespace

CpuMeter::CpuMeter(int pid) {
  std::error_code failure;
  const std::string tasks = "/proc/" + std::to_string(pid) + "/task";
  for (const auto& task : std::filesystem::directory_iterator(tasks, failure)) {
    counters_.push_back(Open(atoi(task.path().filename().c_str())));
    std::string name;
    std::getline(std::ifstream(task.path() / "comm"), name);
    names_.push_back(name);
  }
  read_ns_.resize(counters_.size());
  if (counters_.empty()) Die("no such process to probe");
}

CpuMeter::~CpuMeter() {
  for (const Counter& counter : counters_) {
    munmap(counter.tick_log, kTickLogBytes + kPageBytes);
    close(counter.ticks);
    close(counter.clock);
  }
}

void CpuMeter::CountOnly(size_t thread) {
  for (size_t i = 0; i < counters_.size(); ++i) {
    if (i == thread) continue;
    for (const int fd : {counters_[i].clock, counters_[i].ticks}) {
      if (ioctl(fd, PERF_EVENT_IOC_DISABLE, 0) != 0) Die("stopping a counter");
    }
  }
}

CpuMeter::Counter CpuMeter::Open(int tid) {
  perf_event_attr attributes{};
  attributes.size = sizeof(attributes);
  attributes.type = PERF_TYPE_SOFTWARE;
  attributes.config = PERF_COUNT_SW_TASK_CLOCK;
  const auto open = [&] {
    const long fd = syscall(SYS_perf_event_open, &attributes, tid, -1, -1, PERF_FLAG_FD_CLOEXEC);
    if (fd < 0) Die("perf_event_open (needs root or kernel.perf_event_paranoid <= 1)");
    return static_cast<int>(fd);
  };
  const int clock = open();
  attributes.sample_period = kTickNs;
  attributes.sample_type = PERF_SAMPLE_TIME;
  attributes.use_clockid = 1;
  attributes.clockid = CLOCK_REALTIME;
  const int ticks = open();
  void* const log =
      mmap(nullptr, kTickLogBytes + kPageBytes, PROT_READ | PROT_WRITE, MAP_SHARED, ticks, 0);
  if (log == MAP_FAILED) Die("mapping a counter's ticks");
  Counter counter{clock, ticks, static_cast<perf_event_mmap_page*>(log)};
  SpentNs(&counter);
  return counter;
}

uint64_t CpuMeter::SpentNs(Counter* counter) {
  uint64_t clock_ns = 0;
  if (read(counter->clock, &clock_ns, sizeof(clock_ns)) != sizeof(clock_ns)) {
    Die("reading a CPU counter");
  }
  const uint64_t log_bytes = __atomic_load_n(&counter->tick_log->data_head, __ATOMIC_ACQUIRE);
  const uint64_t log_bytes_before = std::exchange(counter->tick_log_bytes, log_bytes);
  counter->last_ticks_ns.clear();
  ReadTicks(*counter->tick_log, log_bytes_before, log_bytes, &counter->last_ticks_ns);
  __atomic_store_n(&counter->tick_log->data_tail, log_bytes, __ATOMIC_RELEASE);
  counter->has_all_ticks = log_bytes - log_bytes_before <= kTickLogBytes / 2;
  const uint64_t spent_ns = clock_ns - std::exchange(counter->clock_ns, clock_ns);
  return std::min(spent_ns, BoundNs(*counter, 0, UINT64_MAX));
}

uint64_t CpuMeter::BoundNs(const Counter& counter, uint64_t from_ns, uint64_t to_ns) {
  if (!counter.has_all_ticks) return to_ns - from_ns;
  const auto count = std::ranges::count_if(
      counter.last_ticks_ns, [=](uint64_t at_ns) { return at_ns >= from_ns && at_ns <= to_ns; });
  return std::min(to_ns - from_ns, (static_cast<uint64_t>(count) + 1) * kTickNs);
}

const std::vector<uint64_t>& CpuMeter::ReadNs() {
  for (size_t i = 0; i < counters_.size(); ++i) read_ns_[i] += SpentNs(&counters_[i]);
  return read_ns_;
}

Probe::Probe(const Address& address, int pid, uint64_t interval_ns)
    : fd_(Connect(address)), meter_(pid), interval_ns_(interval_ns) {
  StampArrivals(fd_);
  FindHome();
}

Probe::~Probe() {
  close(fd_);
}

// The load has not begun: who works now works for the probe.
void Probe::FindHome() {
  constexpr int kPings = 50;
  const std::vector<uint64_t> before = meter_.ReadNs();
  for (int i = 0; i < kPings; ++i) {
    SendIfDue(due_ns_);
    while (in_flight_) {
      pollfd waiting = {fd_, POLLIN, 0};
      if (poll(&waiting, 1, kSilenceMaxMs) <= 0) Die("probe");
      TakeAnswer();
    }
  }
  due_ns_ = 0;
  const std::vector<uint64_t>& after = meter_.ReadNs();
  for (size_t i = 0; i < after.size(); ++i) {
    if (after[i] - before[i] > after[home_] - before[home_]) home_ = i;
  }
}

uint64_t Probe::DueNs() const {
  return in_flight_ ? UINT64_MAX : due_ns_;
}

void Probe::SendIfDue(uint64_t now_ns) {
  if (in_flight_ || now_ns < due_ns_) return;
  sent_cpu_ns_ = meter_.ReadNs();
  sent_ns_ = ClockNs(CLOCK_REALTIME);
  constexpr std::string_view kPing = "*1\r\n$4\r\nPING\r\n";
  if (send(fd_, kPing.data(), kPing.size(), MSG_NOSIGNAL) != static_cast<ssize_t>(kPing.size()))
    Die("probe send");
  in_flight_ = true;
  due_ns_ = now_ns + interval_ns_;
}

void Probe::TakeAnswer() {
  std::array<char, 256> bytes;
  StampedMessage message;
  const ssize_t got = recvmsg(fd_, message.Prepare(bytes), 0);
  if (got <= 0) Die("probe receive");
  arrived_ns_ = message.ArrivedNs();
  if (arrived_ns_ == 0) arrived_ns_ = ClockNs(CLOCK_REALTIME);
  in_flight_ = answers_.Feed({bytes.data(), static_cast<size_t>(got)}) == 0;
}

void Probe::ReadAnswer(uint64_t now_ns, double progress) {
  TakeAnswer();
  if (!in_flight_) NoteAnswer(now_ns, progress);
}

namespace {

std::vector<uint64_t> Growth(const std::vector<uint64_t>& now,
                             const std::vector<uint64_t>& before) {
  std::vector<uint64_t> growth;
  growth.reserve(now.size());
  for (size_t i = 0; i < now.size(); ++i) growth.push_back(now[i] - before[i]);
  return growth;
}

uint64_t Sum(const std::vector<uint64_t>& values) {
  return std::accumulate(values.begin(), values.end(), uint64_t{0});
}

}  // namespace

void Probe::NoteInside(const std::vector<uint64_t>& cpu_ns, size_t slice) {
  // What the server did between the answer's arrival and our taking it kept nobody waiting.
  std::vector<uint64_t> spent_ns = Growth(cpu_ns, sent_cpu_ns_);
  for (size_t i = 0; i < spent_ns.size(); ++i) {
    spent_ns[i] =
        std::min(spent_ns[i], meter_.BoundNs(i, sent_ns_, std::max(sent_ns_, arrived_ns_)));
  }
  const uint64_t inside_ns = Sum(spent_ns);
  inside_cpu_ns_.Record(inside_ns);
  home_cpu_ns_.Record(spent_ns[home_]);
  worst_inside_by_slice_ns_[slice] = std::max(worst_inside_by_slice_ns_[slice], inside_ns);
  if (inside_ns <= worst_inside_ns_) return;
  worst_inside_ns_ = inside_ns;
  worst_shares_.clear();
  for (size_t i = 0; i < spent_ns.size(); ++i) {
    worst_shares_.push_back({meter_.names()[i], spent_ns[i]});
  }
}

void Probe::NoteAnswer(uint64_t now_ns, double progress) {
  const std::vector<uint64_t>& cpu_ns = meter_.ReadNs();
  const size_t slice =
      std::min(static_cast<size_t>(progress * static_cast<double>(worst_cpu_ns_.size())),
               worst_cpu_ns_.size() - 1);
  NoteInside(cpu_ns, slice);
  if (last_answer_ns_ != 0) {
    const uint64_t spent_ns = Sum(Growth(cpu_ns, last_cpu_ns_));
    cpu_ns_.Record(spent_ns);
    wall_ns_.Record(now_ns - last_answer_ns_);
    worst_cpu_ns_[slice] = std::max(worst_cpu_ns_[slice], spent_ns);
  }
  last_cpu_ns_ = cpu_ns;
  last_answer_ns_ = now_ns;
}

}  // namespace torc::bench
