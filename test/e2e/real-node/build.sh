#!/usr/bin/env bash
# Downloads the node's binaries and builds the image layers. Both go into the cache of test/e2e/stack.
#
#   build.sh                  everything
#   build.sh runtime express  only these steps: `runtime` is the node's binaries, `helm` and `buildah` are tools, the others are image layers
#
# A step is skipped while its stamp (a hash of its pins, its function and its app's files) is current.
set -euo pipefail
. "$(dirname "$0")/env.sh"

# These versions come from conda-forge. Debian's Prometheus has no Kubernetes service discovery.
PROMETHEUS=2.34.0 COREDNS=1.8.4 HELM3=3.19.0 HELM4=4.2.0 PYTHON=3.15.1
# This is podinfo 6.9.2. Its tags lack the "v" that Go requires.
PODINFO=v1.8.1-0.20250910200901-e86405a8674e
# These Debian packages are not pinned, because mirrors keep only the current version. They are unpacked, not installed,
# so that no service starts.
RUNTIME=(containerd runc containernetworking-plugins docker-registry iptables libip4tc2 libip6tc2 libxtables12 libnftnl11
  libnetfilter-conntrack3 libnfnetlink0 libmnl0)

unpack() { # unpack FOLDER PACKAGE...
  apt-get download -qq "${@:2}" 2>/dev/null || { apt-get update -qq && apt-get download -qq "${@:2}"; }
  local package
  for package in *.deb; do dpkg-deb -x "$package" "$1" && rm "$package"; done
}

install_conda() { # install_conda FOLDER PACKAGE...
  local conda
  conda=$(command -v micromamba || command -v conda) || { echo "$2 comes from conda-forge: install micromamba or conda" >&2; exit 1; }
  "$conda" create --quiet --yes --prefix "$1" --override-channels --channel conda-forge "${@:2}"
}

conda_program() { # conda_program NAME VERSION FILE
  install_conda "$PWD/conda" "$1=$2"
  install -D "conda/bin/$(basename "$3")" "$3"
  rm -rf conda
}

require() { # require PROGRAM PACKAGE
  command -v "$1" >/dev/null && return
  local install=(env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "$2")
  "${install[@]}" || { apt-get update -qq && "${install[@]}"; }
}

step_runtime() {
  require curl curl
  require pgrep procps
  rm -rf "$CACHE/debian"
  unpack "$CACHE/debian" "${RUNTIME[@]}"
  conda_program coredns "$COREDNS" "$CACHE/bin/coredns"
  local lib name
  lib=$CACHE/debian/usr/lib/$(uname -m)-linux-gnu
  for name in ip{,6}tables{,-save,-restore}; do
    printf '#!/bin/sh\nLD_LIBRARY_PATH=%s XTABLES_LIBDIR=%s/xtables exec %s %s "$@"\n' \
      "$lib" "$lib" "$CACHE/debian/usr/sbin/xtables-nft-multi" "$name" >"$CACHE/bin/$name"
    chmod +x "$CACHE/bin/$name"
  done
}

step_helm() {
  conda_program kubernetes-helm "$HELM3" "$CACHE/helm3/helm"
  conda_program kubernetes-helm "$HELM4" "$CACHE/helm4/helm"
}

step_buildah() { require buildah buildah; }

# The steps below fill their working folder as a root file system. `layer` adds the shared libraries and writes the tar.
layer() {
  local library
  find . -type f \( -perm -u+x -o -name '*.so*' \) -print0 | { xargs -0r ldd 2>/dev/null || true; } |
    { grep -oE '[[:space:]]/[^ ]*' || true; } | tr -d ' \t' | sort -u | while read -r library; do
    case $library in
      "$PWD"/*) ;;
      /lib* | /usr/lib*) cp -L --parents "$library" . ;;
      # The host finds this library through ld.so.cache, which an image does not have.
      *) install -D -t "lib/$(uname -m)-linux-gnu" "$library" ;;
    esac
  done
  chmod 755 .
  tar --sort=name --mtime=@0 --owner=0 --group=0 -cf "$CACHE/layers/$1.tar" .
}

program() { install -D "$(realpath "$(command -v "$1")")" "usr/local/bin/$1"; }

step_base() {
  unpack package busybox-static
  install -D "$(find package -type f -path '*bin/busybox')" bin/busybox
  rm -r package
  local applet
  for applet in $(bin/busybox --list | grep -vx busybox); do ln -s busybox "bin/$applet"; done
  mkdir -m 1777 tmp
  mkdir etc
  echo 'root:x:0:0::/:/bin/sh' >etc/passwd
  echo 'root:x:0:' >etc/group
  # conda-forge's Traefik is position-independent and needs the loader, although ldd says "statically linked".
  cp -L --parents /lib64/ld-linux-x86-64.so.2 .
  layer base
}

step_kubectl() {
  program kubectl
  layer kubectl
}

# Without a default certificate, Traefik generates an RSA key on every change of a route or pod (see ../stack/objects.ts).
step_traefik() {
  program traefik
  mkdir tls
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 3650 -subj /CN=unused -keyout tls/key -out tls/crt 2>/dev/null
  echo 'tls: { stores: { default: { defaultCertificate: { certFile: /tls/crt, keyFile: /tls/key } } } }' >tls/store.yaml
  layer traefik
}

step_prometheus() {
  conda_program prometheus "$PROMETHEUS" usr/local/bin/prometheus
  layer prometheus
}

step_nodejs() {
  program node
  layer nodejs
}

step_client() {
  cp -r "$HERE/apps/client" app
  layer client
}

step_express() {
  cp -r "$HERE/apps/express" app
  (cd app && npm ci --silent --no-audit --no-fund)
  layer express
}

step_otel() {
  cp -r "$HERE/apps/otel" app
  (cd app && npm ci --silent --no-audit --no-fund --ignore-scripts)
  layer otel
}

python_app() { # python_app NAME
  install_conda "$PWD/usr/local" "python=$PYTHON" pip
  cp -r "$HERE/apps/$1" app
  usr/local/bin/python3 -m pip install --quiet --disable-pip-version-check --root-user-action=ignore --only-binary=:all: \
    --target app --requirement app/requirements.txt
  rm -rf usr/local/{conda-meta,include,share}
  layer "$1"
}

step_fastapi() { python_app fastapi; }

step_django() { python_app django; }

step_flask() { python_app flask; }

step_php() {
  unpack package apache2-bin libapache2-mod-php8.2 libapr1 libaprutil1 libargon2-1 libsodium23 libxml2 libicu72 tzdata
  install -D package/usr/sbin/apache2 usr/local/bin/apache2
  install -D -t usr/lib/apache2/modules package/usr/lib/apache2/modules/{libphp8.2,mod_{mpm_prefork,authz_core,dir}}.so
  cp -a "package/usr/lib/$(uname -m)-linux-gnu" usr/lib/
  install -D -m 644 package/usr/share/zoneinfo/Etc/UTC usr/share/zoneinfo/UTC
  rm -r package
  cp -r "$HERE/apps/php" app
  mkdir etc
  printf '%s\n' root:x:0:0::/:/bin/sh nobody:x:65534:65534::/:/bin/false >etc/passwd
  printf '%s\n' root:x:0: nogroup:x:65534: >etc/group
  layer php
}

step_redis-worker() { python_app redis-worker; }

step_redis() {
  unpack package redis-tools libatomic1 libjemalloc2 liblzf1
  # Debian's redis-server is a link to this program, which acts by the name that it is called with.
  install -D package/usr/bin/redis-check-rdb usr/local/bin/redis-server
  mkdir -p usr/lib
  cp -a "package/usr/lib/$(uname -m)-linux-gnu" usr/lib/
  rm -r package
  layer redis
}

step_caddy() {
  unpack package caddy
  install -D package/usr/bin/caddy usr/local/bin/caddy
  rm -r package
  layer caddy
}

step_grpc() {
  CGO_ENABLED=0 go build -C "$HERE/apps/grpc" -buildvcs=false -trimpath -ldflags='-s -w' -o "$PWD/app/pricing"
  layer grpc
}

step_spring() {
  local jdk
  jdk=$(jlink --version 2>/dev/null || echo 0)
  ((${jdk%%[!0-9]*} >= 25)) && command -v mvn >/dev/null || { echo 'The Spring app needs JDK 25 and Maven' >&2; exit 1; }
  cp -r "$HERE/apps/spring" source
  mvn --quiet --batch-mode --file source/pom.xml -Dmaven.test.skip package
  install -D -m 644 source/target/app.jar app/app.jar
  local documents
  documents=$(java -Xint -cp source/target/classes shop.DocumentCount)
  echo "-Dshop.documents=$documents" >app/invoices.options
  rm -r source
  jlink --add-modules java.se,jdk.unsupported,jdk.management,jdk.zipfs --no-header-files --no-man-pages --output opt/java
  layer spring
}

step_podinfo() { # Also packages podinfo's chart, which needs the step `helm`.
  local module=github.com/stefanprodan/podinfo source
  source=$(go mod download -json "$module@$PODINFO" | jq -r .Dir)
  CGO_ENABLED=0 GOBIN=$PWD/app go install -trimpath -ldflags='-s -w' "$module"/cmd/{podinfo,podcli}@"$PODINFO"
  mkdir -p usr/local/bin
  mv app/podcli usr/local/bin/
  cp -r --no-preserve=mode "$source/ui" app/ui
  layer podinfo
  "$CACHE/helm3/helm" package "$source/charts/podinfo"
  mv podinfo-*.tgz "$CACHE/podinfo-chart.tgz"
}

stamp_of() {
  {
    declare -f "step_$1" layer program
    case $1 in
      runtime) echo "$COREDNS ${RUNTIME[*]}" ;;
      helm) echo "$HELM3 $HELM4" ;;
      prometheus) echo "$PROMETHEUS" ;;
      podinfo) echo "$PODINFO" ;;
      fastapi | django | flask | redis-worker) declare -f python_app && echo "$PYTHON" ;;
      nodejs) node --version ;;
      kubectl) cat "$BIN/.stamps/kubernetes" ;;
      traefik) cat "$BIN/.stamps/traefik" ;;
    esac
    [ ! -d "$HERE/apps/$1" ] || find "$HERE/apps/$1" -type f -print0 | sort -z | xargs -0 cat
  } | sha256sum | cut -d' ' -f1
}

(($#)) || set -- runtime helm buildah base kubectl traefik prometheus nodejs client express otel fastapi django spring podinfo \
  grpc redis redis-worker caddy flask php
"$HERE/../stack/build.sh" runnernode kubernetes gatewayapi traefik traefikcrds
[[ " $* " != *" runtime "* ]] || "$HERE/../stack/build.sh" etcd
mkdir -p "$CACHE"/{bin,layers,stamps}
for step in "$@"; do
  declare -F "step_$step" >/dev/null || { echo "unknown step: $step" >&2; exit 2; }
  stamp=$(stamp_of "$step")
  [ "$(cat "$CACHE/stamps/$step" 2>/dev/null)" != "$stamp" ] || continue
  started=$SECONDS work=$(mktemp -d)
  (
    trap 'rm -rf "$work"' EXIT
    cd "$work"
    "step_$step"
  )
  echo "$stamp" >"$CACHE/stamps/$step"
  echo "$step: built in $((SECONDS - started)) s"
done
