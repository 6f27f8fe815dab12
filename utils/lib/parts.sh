# shellcheck shell=bash
# What utils/check runs, on top of steps.sh: a function part_NAME for each part. redis-tests/parts.cmake labels the black-box tests.
# shellcheck disable=SC2154

all_parts=(tests lint sanitizers planted asan tsan long sim peers upgrade clients package kubernetes)
# The release from which a cluster must upgrade node by node.
latest_release=54ae00d1
dev_server=build/dev/src/torc-server

is_part() { [[ " ${all_parts[*]} " == *" $1 "* && $1 != *" "* ]]; }

# inputs_of PART: the files whose change makes `utils/check full` run it again, as git's pathspecs.
inputs_of() {
  local code="CMakeLists.txt CMakePresets.json src include conf utils :!redis-tests/weights.txt" pages=":!*.md :!*.png"
  case $1 in
    lint) echo . ;;
    # These run the manual's examples.
    tests | sanitizers | asan) echo "$code README.md test redis-tests :!test/*.md :!redis-tests/kubernetes" ;;
    planted) echo "$code test :!test/README.md :!conf" ;;
    sim) echo "$code test $pages" ;;
    package) echo "$code test/package redis-tests/support $pages" ;;
    kubernetes) echo "$code redis-tests $pages" ;;
    tsan) echo "$code test/support test/tsan* redis-tests :!redis-tests/kubernetes $pages" ;;
    *) echo "$code test/support redis-tests :!redis-tests/kubernetes $pages" ;;
  esac
}

build_black_box() { step "build ($1): the server and its black-box tests" build "$1" torc-server redis-tests/all; }

part_tests() {
  build_black_box dev || return
  # The black-box tests wait much of the time, and the unit tests are compiled meanwhile.
  in_idle_time build/dev.idle.log compile build/dev test/all
  run_black_box dev -LE '^(long|peers)$'
  step "build (dev): unit tests" finish_idle_work || return
  run_tests dev/test -LE '^(long|planted)$'
}

check_source() {
  step "format" check_format
  step "house rules" python3 utils/tidy.py
}

part_lint() {
  check_source
  # In `tests` these skip themselves on a machine without linters.
  step "tests of the linters" python3 test/utils/check_test.py Linters
  step "tests of clang-tidy's runner" python3 test/utils/clang_tidy_test.py
  step "flake8" check_flake8
  step "mypy" check_mypy
  step "shellcheck" check_shellcheck
  step "clang-tidy" check_clang_tidy
}

part_sanitizers() {
  build_black_box asan || return
  in_idle_time build/asan.idle.log compile build/asan
  run_black_box asan -L '^sanitizers$'
  step "build (asan): unit tests" finish_idle_work || return
  run_tests asan/test -LE '^(long|planted|tools)$'
  step "build (tsan): the lowest rooms" build tsan test_threads || return
  run_tests tsan/test -R '^threads$'
}

part_planted() {
  step "build (dev): with planted bugs" build dev sim_driver_planted available_planted_bugs || return
  run_tests dev/test -L '^planted$'
}

part_asan() {
  build_black_box asan || return
  run_black_box asan -LE '^(sanitizers|long|peers)$'
}

# A test that kills and restarts nodes may not notice that a report has ended one, so reports go to files of their own.
part_tsan() {
  local reports=$root/build/tsan/reports
  build_black_box tsan || return
  rm -rf "$reports" && mkdir "$reports"
  local -x TSAN_OPTIONS=$TSAN_OPTIONS:log_path=$reports/process
  if [[ -z ${TORC_TSAN_ALL:-} ]]; then
    run_black_box tsan -L '^races$'
  else
    run_black_box tsan
    step "build (tsan): unit tests" build tsan && run_tests tsan/test -LE '^planted$'
  fi
  step "reports of ThreadSanitizer" has_no_reports "$reports"
}

part_long() {
  build_black_box dev || return
  run_black_box dev -L '^long$'
}

# play_seeds WORKLOAD SEEDS: each core plays its share.
play_seeds() {
  local share=$((($2 + jobs - 1) / jobs))
  seq 1 "$share" "$2" | xargs -P "$jobs" -I FIRST build/dev/test/sim/driver/sim_driver "$share" FIRST "$1" 2> >(tr '\r' '\n' | tail -n 20)
}

part_sim() {
  # The unit tests have a variable of that name too.
  local seeds=${TORC_SIM_SEEDS:-2000}
  unset TORC_SIM_SEEDS
  step "build (dev): unit tests and the simulator" build dev test/all sim_driver || return
  run_tests dev/test -L '^long$'
  step "simulator, $seeds seeds" play_seeds elections "$seeds"
}

part_peers() {
  # Only for this part: other tests would take them up too.
  local TORC_REDIS_7_2=${TORC_REDIS_7_2:-} TORC_REDIS_8_8=${TORC_REDIS_8_8:-} TORC_VALKEY_9_1=${TORC_VALKEY_9_1:-}
  step "Redis 7.2" install_peer TORC_REDIS_7_2 redis-server 7.2
  step "Redis 8.8" install_peer TORC_REDIS_8_8 redis-server 8.8
  step "Valkey 9.1" install_peer TORC_VALKEY_9_1 valkey-server 9.1
  build_black_box dev || return
  run_black_box dev -L '^peers$'
}

# build_release COMMIT: its server, in build/former/COMMIT. Not optimised, which halves the time to compile it.
build_release() {
  local folder=build/former/$1
  [[ ! -x $folder/torc-server ]] || return 0
  rm -rf "$folder" && mkdir -p "$folder/tree" && git_here archive "$1" | tar -x -C "$folder/tree" &&
    cmake -S "$folder/tree" -B "$folder/tree/build" -G Ninja -DCMAKE_BUILD_TYPE=Release -DCMAKE_CXX_FLAGS_RELEASE=-DNDEBUG \
      -DCMAKE_EXE_LINKER_FLAGS=-fuse-ld=mold -DTORC_TESTS=OFF -DTORC_ENGINE=OFF -DTORC_WERROR=OFF -DTORC_TOGETHER_MAX=0 >"$folder/configure.log" &&
    CCACHE_DISABLE=1 compile "$folder/tree/build" torc-server &&
    mv "$folder/tree/build/src/torc-server" "$folder" && rm -rf "$folder/tree"
}

part_upgrade() {
  local former=$root/build/former/$latest_release/torc-server
  step "build (dev)" build dev torc-server || return
  step "build (release $latest_release)" build_release "$latest_release" || return
  step "upgrade from $latest_release, and back" python3 redis-tests/cluster/upgrade_test.py --server "$dev_server" --former "$former"
}

# try_frameworks NAME DATABASE ARGUMENT...: caches, sessions and rate limiters of Django, Laravel, Symfony and Rails.
try_frameworks() {
  step "frameworks ($1, database $2)" env TORC_TEST_DB="$2" python3 redis-tests/ecosystem/ecosystem_test.py "${@:3}" \
    -k django -k laravel -k symfony -k rails
}

# The same tasks beside redis-server first: what fails there is the tests' or the libraries' own.
part_clients() {
  local server threads file clients=redis-tests/ecosystem/cluster/cluster_clients_test.py
  local TORC_REDISVL_PYTHON=${TORC_REDISVL_PYTHON:-} TORC_VALKEY_9_1=${TORC_VALKEY_9_1:-}
  step "packages (client libraries, browser)" install_packages "${ecosystem_packages[@]}" "${browser_packages[@]}"
  step "RedisVL" install_redisvl
  step "build (dev)" build dev torc-server || return
  for server in redis-server "$dev_server"; do
    step "client libraries ($server)" python3 redis-tests/ecosystem/ecosystem_test.py --server "$server"
  done
  step "client libraries (standalone port)" python3 redis-tests/ecosystem/ecosystem_test.py --cluster --server "$dev_server"
  step "client libraries (while nodes are killed)" python3 redis-tests/ecosystem/ecosystem_test.py --kills --server "$dev_server"
  step "Valkey 9.1" install_peer TORC_VALKEY_9_1 valkey-server 9.1
  [[ -z $TORC_VALKEY_9_1 ]] || try_frameworks Valkey 0 --server "$TORC_VALKEY_9_1"
  # Each database of webapp.conf has other rules.
  for file in torc:0 cluster:0 cache:0 webapp:0 webapp:1 webapp:2; do
    try_frameworks "${file%:*}.conf" "${file#*:}" --server "$dev_server" --file "${file%:*}.conf"
  done
  step "clients of Sentinel" python3 redis-tests/ecosystem/sentinel/sentinel_clients_test.py --server "$dev_server"
  step_or_skip "sessions on available keys" python3 redis-tests/ecosystem/available/sessions_test.py --server "$dev_server"
  step "cluster clients (redis-server)" python3 "$clients" --server redis-server
  for threads in 1 2; do
    step "cluster clients (threads $threads)" python3 "$clients" --server "$dev_server" --threads "$threads"
  done
  step "page in a browser" /usr/bin/python3 redis-tests/http/page_test.py --server "$dev_server"
  step "page says what it knows" /usr/bin/python3 redis-tests/http/page_facts_test.py --server "$dev_server"
}

part_package() {
  local server=build/release/src/torc-server
  step "packages (valgrind, container)" install_packages valgrind debootstrap systemd-container
  step "build (release)" build release || return
  step "hardening (release)" test/package/hardening_test.py "$server"
  step "instructions per command" python3 utils/bench/instructions_guard.py "$server"
  step "packages of our own" utils/package/build || return
  step "hardening (package)" test/package/hardening_test.py build/package/torc_*.deb
  step "service" test/package/service_test build/package/torc_*.deb
}

part_kubernetes() {
  local PATH=$root/build/peers/kubernetes/bin:$PATH what
  if command -v micromamba >/dev/null; then
    step "Helm and Kubernetes" install_kubernetes_programs || return
    ! is_root || step "packages (container runtime)" install_packages "${kubernetes_packages[@]}" || return
  fi
  step "build (dev)" build dev torc-server || return
  for what in chart hook upgrade pods; do
    step_or_skip "Kubernetes ($what)" python3 "redis-tests/kubernetes/${what}_test.py" --server "$dev_server"
  done
}

check_fast() {
  check_source
  step "build (dev)" build dev test/all torc-server || return
  run_tests dev/test -LE '^(long|planted)$'
}

check_room() {
  local name
  name=$(room_of "$1") || { echo "utils/check room: $1 is in no room that has a unit test" >&2; exit 2; }
  # Once it is configured, the build configures itself again when it has to.
  [[ -f build/edit/build.ninja ]] || step "configure" configure edit || return
  step "build (edit)" compile build/edit "test_$name" || return
  run_tests edit/test -R "^$name(_rest)?\$"
}
