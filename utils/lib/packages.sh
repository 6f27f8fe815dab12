# shellcheck shell=bash disable=SC2034
# What Torc needs from Debian 12 besides GCC 16 and CMake 4.4, and a function that installs what is missing of it.

# To build and start the server.
build_packages=(
  libc6-dev ninja-build pkg-config ccache
  make  # without it GCC links on one core
  libuv1-dev liburing-dev libjemalloc-dev libabsl-dev libxxhash-dev liblzf-dev liblz4-dev libzstd-dev libssl-dev
  libhttp-parser-dev libsimdjson-dev libre2-dev librocksdb-dev
  liblua5.1-0-dev lua-cjson-dev
  libstemmer-dev libutf8proc-dev libboost-context-dev
)
# All builds but the release use these. The first links faster. The tests share the build, so configuring it needs the rest.
quick_build_packages=("${build_packages[@]}" mold doctest-dev libhiredis-dev)
# To test it as well.
test_packages=(
  "${quick_build_packages[@]}"
  git python3 python3-cryptography openssl iproute2 redis-server redis-tools haproxy memcached
  python3-redis python3-rq python3-django-redis php-cli php-redis php-predis php-symfony-cache
  php-illuminate-redis php-illuminate-cache php-illuminate-queue prometheus-redis-exporter prometheus
)
# For linters and sanitizers.
maintainer_packages=(clang-22 clang-format-14 clang-tidy-22 libclang-rt-22-dev llvm-22 flake8 mypy shellcheck)

# To look at the server's page in a browser, which takes half a gigabyte: utils/check clients.
browser_packages=(chromium chromium-driver python3-selenium)

# To run the Helm chart's pods: utils/check kubernetes. Helm and Kubernetes are not in Debian 12, and come from conda-forge.
kubernetes_packages=(containerd runc containernetworking-plugins iptables)
kubernetes_programs=("kubernetes-helm=4.2" kubernetes-{client,server,node}"=1.34" "etcd=3.4" "coredns=1.8" "docker-compose=5")

# To try client libraries of other languages, beside the few above that are small: utils/check clients. It also needs Node.js 26.
ecosystem_packages=(python3-celery ruby ruby-redis ruby-sidekiq ruby-webrick golang-go golang-github-gomodule-redigo-dev
  golang-github-mna-redisc-dev ruby-activesupport ruby-connection-pool
  libmemcached-tools ruby-dalli python3-pymemcache python3-pylibmc php-memcached)

# use_build_folder: everything is built below build/ of the current folder; says so when it cannot be.
use_build_folder() {
  mkdir -p build 2>/dev/null && [[ -w build ]] && return 0
  echo "error: $PWD/build cannot be written to by $(id -un). Use a checkout of your own: git clone $PWD" >&2
  return 1
}

# What a command needs before it to be run by root: nothing, or sudo.
as_root=()

# missing_packages NAME...: those that are not installed, one a line.
missing_packages() {
  local name
  for name in "$@"; do
    case $(dpkg-query -W -f='${db:Status-Status}' "$name" 2>/dev/null) in
      installed) ;;
      *) echo "$name" ;;
    esac
  done
}

# install_packages NAME...: makes sure that all are installed. Does nothing, and needs no permission, when they are.
# On failure says what to run by hand and returns 1.
install_packages() {
  local missing
  if ! command -v dpkg-query >/dev/null || ! command -v apt-get >/dev/null; then
    echo "error: no apt-get here. Torc is built on Debian 12; elsewhere install the equivalents of: $*" >&2
    return 1
  fi
  mapfile -t missing < <(missing_packages "$@")
  ((${#missing[@]} == 0)) && return 0
  echo "installing: ${missing[*]}"
  as_root=()
  if ! is_root; then
    if ! can_sudo; then
      echo "error: these packages are missing, and installing them needs root (or sudo). As root, run:" >&2
      echo "  apt-get update && apt-get install -y --no-install-recommends ${missing[*]}" >&2
      return 1
    fi
    as_root=(sudo)
  fi
  apt_install "${missing[@]}" && return 0
  # A bare machine has no package lists yet; an old one has stale ones.
  apt_run update || echo "warning: the package lists could not be refreshed" >&2
  apt_install "${missing[@]}" && return 0
  echo "error: apt-get could not install: ${missing[*]} (its own message is above)" >&2
  return 1
}

# install_peer VARIABLE PROGRAM VERSION: a server to compare with that Debian 12 lacks. Unless VARIABLE names one already, it
# is installed from conda-forge into build/peers. Without micromamba nothing is, and the tests that need it are skipped.
install_peer() {
  local folder=$PWD/build/peers/$2-$3
  [[ -z ${!1:-} ]] && command -v micromamba >/dev/null || return 0
  [[ -x $folder/bin/$2 ]] || micromamba create -y -q -p "$folder" --override-channels -c conda-forge "$2=$3" || return
  export "$1=$folder/bin/$2"
}

# install_redisvl: likewise a Python that has RedisVL. The cluster client of redis-py 7.1 cannot send its FT._LIST to any server.
install_redisvl() {
  local folder=$PWD/build/peers/redisvl-0.16
  [[ -z ${TORC_REDISVL_PYTHON:-} ]] && command -v micromamba >/dev/null || return 0
  [[ -x $folder/bin/python ]] ||
    micromamba create -y -q -p "$folder" --override-channels -c conda-forge python=3.11 redisvl=0.16 redis-py=6.4 || return
  export TORC_REDISVL_PYTHON=$folder/bin/python
}

# install_kubernetes_programs: into build/peers/kubernetes, with micromamba.
install_kubernetes_programs() {
  local folder=$PWD/build/peers/kubernetes
  [[ -x $folder/bin/helm ]] || micromamba create -y -q -p "$folder" --override-channels -c conda-forge "${kubernetes_programs[@]}"
}

is_root() { ((EUID == 0)); }

# Whether sudo works: silently, or by asking when somebody is there to answer.
can_sudo() {
  command -v sudo >/dev/null || return 1
  sudo -n true 2>/dev/null && return 0
  [[ -t 0 && -z ${CI:-} ]] && sudo -v
}

apt_run() {
  "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get -qq -o Dpkg::Use-Pty=0 \
    -o DPkg::Lock::Timeout=300 "$@" </dev/null
}

# Debian starts a service when its package is installed. A redis-server on port 6379 is not what was asked for
# (and would take Torc's port), so Debian's own switch for that is set meanwhile.
apt_install() {
  local policy=${policy_file:-/usr/sbin/policy-rc.d} result=0
  if [[ -e $policy ]]; then
    apt_run install -y --no-install-recommends "$@"
    return
  fi
  printf '#!/bin/sh\nexit 101\n' | "${as_root[@]}" tee "$policy" >/dev/null &&
    "${as_root[@]}" chmod 755 "$policy"
  # shellcheck disable=SC2064  # the path as it is now
  trap "${as_root[*]} rm -f '$policy'" EXIT
  apt_run install -y --no-install-recommends "$@" || result=$?
  "${as_root[@]}" rm -f "$policy"
  trap - EXIT
  return "$result"
}
