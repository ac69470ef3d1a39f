#!/bin/sh
# Tests install-dependencies.sh with dnf. platforms.sh runs it in a root. The packages are empty: it shows that the script works and installs
# all that the spec requires, not that Fedora has these names.
set -eux
apt-get update -q
apt-get install -q -y --no-install-recommends dnf rpm createrepo-c npm ca-certificates curl
DEBIAN_MIRROR=$(apt-get indextargets --format '$(SITE)' 'Created-By: Packages' | head -1)
export DEBIAN_MIRROR
rm /etc/debian_version
mkdir -p /etc/yum.repos.d /etc/dnf/vars
echo 9 >/etc/dnf/vars/releasever
printf '[empty]\nname=empty\nbaseurl=file:///empty\ngpgcheck=0\nmetadata_expire=0\n' >/etc/yum.repos.d/empty.repo
rpm --initdb

offer() {
    for name; do
        printf 'Name: %s\nVersion: 99\nRelease: 1\nSummary: empty\nLicense: none\nBuildArch: noarch\nProvides: %s\n%%description\n%%files\n' \
            "${name##*/}" "$name" >/tmp/empty.spec
        rpmbuild -bb --quiet --define '_rpmdir /empty' /tmp/empty.spec
    done
    createrepo_c --quiet /empty
    dnf clean --quiet all # otherwise dnf can use the metadata that it has just read
}

# shellcheck disable=SC2046 # a list
offer npm $(awk '/^[a-z]/ && NF >= 3 && $3 != "-" && $3 != "llhttp-devel" && $3 != "cjson-devel" {print $3}' packaging/dependencies.txt)
sh packaging/install-dependencies.sh package 2>&1 | grep 'EPEL and CRB'
offer cjson-devel
sh packaging/install-dependencies.sh package
[ -e build-unpacked/llhttp/usr/share/llhttp/llhttp.c ]
rpmspec -q --buildrequires --define 'version_ 1' --define 'maintainer_ nobody' --define 'date_ Thu Jan 01 2026' packaging/rpm/chronos.spec | cut -d' ' -f1 |
    xargs rpm -q --whatprovides
/usr/local/lib/chronos-web/node_modules/.bin/esbuild --version
offer llhttp-devel
sh packaging/install-dependencies.sh build
[ -z "$(sh packaging/install-dependencies.sh build)" ]
