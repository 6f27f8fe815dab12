#!/bin/sh
# Makes this machine the node that this folder describes, and starts it. Run it as root, with Torc's Debian package installed.
# It deletes nothing. On a machine that is this node already, it replaces only the certificate.
set -eu

from=$(dirname "$0")
etc=/etc/torc
data=/var/lib/torc

fail() {
  echo "install.sh: $1" >&2
  exit 1
}

# The server may read a file at any time, so each gets its name when it is complete.
put() {
  install -o torc -g torc -m 600 "$from/$1" "$etc/$1.new"
  mv "$etc/$1.new" "$etc/$1"
}

# The package starts a single server, and a node refuses a folder that has such a server's files.
set_single_server_aside() {
  aside=$data/single-server
  for file in "$data/dump.rdb" "$data/appendonlydir" "$data/appendonly.aof"; do
    [ -e "$file" ] || continue
    install -d -o torc -g torc -m 700 "$aside"
    mv --backup=numbered "$file" "$aside/"
  done
  [ ! -e "$etc/torc.conf" ] || mv --backup=numbered "$etc/torc.conf" "$etc/torc.conf.single-server"
  [ ! -d "$aside" ] || echo "The single server's data is now in $aside; the cluster does not load it."
}

[ "$(id -u)" = 0 ] || fail "run it as root: sudo sh $0"
if ! getent passwd torc >/dev/null || [ ! -d $etc ]; then fail "install Torc first: apt install ./torc_*.deb"; fi
[ -d /run/systemd/system ] || fail "systemd does not run here: copy the files to $etc, and start torc-server $etc/torc.conf"
files="purpose.conf secrets.conf tls.conf ca.crt node.crt torc.conf node.key"
for name in $files; do [ -f "$from/$name" ] || fail "$from/$name is missing"; done

if cmp -s "$from/node.key" $etc/node.key; then
  put node.crt
  echo "This machine is that node already. It has the folder's certificate, and keeps its configuration in $etc."
elif [ -e $etc/node.key ] || [ -e $data/clusterdir ] || grep -qsi '^ *cluster-enabled  *yes' $etc/torc.conf; then
  fail "this machine is another node already. To give that one up, with its data: apt purge torc, and install the package again"
else
  systemctl stop torc-server
  set_single_server_aside
  # The key comes last: with it the machine counts as this node.
  for name in $files; do put "$name"; done
fi

# After several failed starts, systemd refuses the next for a while.
systemctl reset-failed torc-server 2>/dev/null || true
systemctl start torc-server || fail "the node does not start; journalctl -u torc-server and /var/log/torc say why"
echo "The node runs. Its log is /var/log/torc/torc-server.log."
