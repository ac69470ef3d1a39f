# packaging/build.sh sets version_, date_, commit_ and maintainer_, and homepage_ if it is known.
# The scriptlets use no macros of Fedora, because Debian's rpm has none of them.
%{!?_unitdir: %define _unitdir /usr/lib/systemd/system}
%define _build_id_links none
# No debug symbols. To get them, build the commit again without this line and without --strip below.
%define debug_package %{nil}
%define state_dir /var/lib/chronos
%define helpers /usr/libexec/chronos
# Plugins are not libraries for other packages.
%define __provides_exclude_from ^/usr/lib/chronos/plugins/.*$
# The optional packages. packaging/build.sh explains OMIT_PACKAGES and FAST_BUILD.
%bcond_without container
%bcond_without kubernetes
%bcond_without mqtt
%bcond_without sql
%bcond_without ssh
%bcond_without dev
%if %{without dev}
%define _unpackaged_files_terminate_build 0
%endif

Name:           chronos
Version:        %{version_}
Release:        1%{?dist}
Summary:        Distributed cron: jobs that run once, on time, on any of several nodes
License:        Apache-2.0 AND MIT
Group:          System Environment/Daemons
Packager:       %{maintainer_}
%if 0%{?homepage_:1}
URL:            %{homepage_}
%endif
Source0:        chronos-%{version_}.tar.gz
BuildRequires:  gcc, cmake, ninja-build, pkgconf-pkg-config
BuildRequires:  libuv-devel >= 1.42, cjson-devel, libyaml-devel, lmdb-devel, sqlite-devel, libcurl-devel >= 7.76, openssl-devel >= 3.0, libzstd-devel, zlib-devel
%if %{with sql}
BuildRequires:  libpq-devel
%endif
%if %{with mqtt}
BuildRequires:  mosquitto-devel
%endif
BuildRequires:  libxcrypt-devel, libical-devel
# The web page also needs esbuild, React and dagre, which packaging/install-dependencies.sh gets from npm.
# That script also gets the sources of llhttp.
Requires:       chronos-common = %{version}-%{release}
# libcurl-minimal, the default of RHEL 9, has no SMTP.
Requires:       libcurl-full
Requires:       pam, tzdata
Requires(pre):  shadow-utils
Requires(post): chronos-common, coreutils, grep, systemd, util-linux
Requires(preun): coreutils, grep, systemd
Requires(postun): systemd
Recommends:     chronosctl = %{version}-%{release}, ca-certificates

%description
Declare jobs over REST or with chronosctl; when one is due, it runs through an
executor plugin (a shell command, a webhook, or one of your own), and the
outcome is kept. A few nodes form a Raft cluster; one alone is enough. No
external database: storage is LMDB or SQLite, chosen in one YAML file.

This package holds the service of a node, its configuration and the manual.

%package agent
Summary:        Distributed cron: agent that runs jobs on a host
Group:          System Environment/Daemons
Requires:       chronos-common = %{version}-%{release}
Requires:       pam
Requires(pre):  shadow-utils
Requires(post): chronos-common, coreutils, systemd
Requires(preun): coreutils, findutils, grep, systemd
Requires(postun): grep, systemd
Requires(posttrans): coreutils, systemd
Recommends:     ca-certificates

%description agent
The agent connects this machine to a cluster of Chronos nodes, and runs their
jobs as cron would. It listens on no port, and does nothing until you run
"chronos agent join".

%package common
Summary:        Distributed cron: program and plugins for nodes and agents
Group:          System Environment/Daemons
Conflicts:      chronos < %{version}-%{release}

%description common
The program "chronos" and the bundled plugins. This package starts no service:
install chronos for a node, or chronos-agent for a host.

%package executor-sql
Summary:        Distributed cron: jobs that run SQL statements
Group:          System Environment/Daemons
Requires:       chronos-common = %{version}-%{release}

%description executor-sql
The executor "sql" of Chronos runs statements on PostgreSQL, and keeps their
rows and errors as the output of the run.

%package executor-container
Summary:        Distributed cron: jobs that run containers
Group:          System Environment/Daemons
Requires:       chronos-common = %{version}-%{release}

%description executor-container
The executor "container" of Chronos runs an image with Podman or Docker, keeps
its output, and removes the container at the end. The package also lets a node
take its jobs from the labels of containers.

%package executor-kubernetes
Summary:        Distributed cron: jobs that run in Kubernetes
Group:          System Environment/Daemons
Requires:       chronos-common = %{version}-%{release}

%description executor-kubernetes
The executor "kubernetes" of Chronos runs each attempt as a Kubernetes Job,
and keeps its log and result.

%package executor-mqtt
Summary:        Distributed cron: jobs that send MQTT messages
Group:          System Environment/Daemons
Requires:       chronos-common = %{version}-%{release}

%description executor-mqtt
The executor "mqtt" of Chronos publishes a message to a broker, and waits
until the broker has it.

%package executor-ssh
Summary:        Distributed cron: jobs that run commands over SSH
Group:          System Environment/Daemons
Requires:       chronos-common = %{version}-%{release}
Requires:       openssh-clients

%description executor-ssh
The executor "ssh" of Chronos runs a command on a machine without an agent,
and stops it after a timeout, a cancel or the death of the node.

%package -n chronosctl
Summary:        Distributed cron: command line
Group:          System Environment/Daemons
Recommends:     ca-certificates, libical

%description -n chronosctl
Creates, shows and runs the jobs of Chronos nodes, on this machine or on
others, over their REST interface: for workstations as well.

%package devel
Summary:        Distributed cron: development of plugins
Group:          Development/Libraries

%description devel
Headers, a CMake package, a pkg-config file and templates to write executors
and storage backends for Chronos, and chronos-plugin-check, which tells whether
a plugin keeps its contract.

%prep
%setup -q -n chronos-%{version_}

%build
flags="%{?build_cflags}%{!?build_cflags:%{optflags}} -ffile-prefix-map=$PWD=. ${UNPACKED:+-ffile-prefix-map=$UNPACKED=unpacked}"
[ -z "$FAST_BUILD" ] || flags="$flags -g0 -fno-lto"
# llhttp is compiled in, because its soname changes with each minor version. An rpm from Debian is only for tests.
llhttp=-DLLHTTP_LIBRARY=OFF
[ ! -e /etc/debian_version ] || llhttp=""
cmake -G Ninja -S . -B build-rpm -C packaging/unpacked.cmake -DCMAKE_BUILD_TYPE=None -DCMAKE_C_FLAGS="$flags" -DCMAKE_INSTALL_PREFIX=/usr \
  -DCMAKE_INSTALL_SYSCONFDIR=/etc -DCHRONOS_TESTS=OFF -DCHRONOS_LTO=ON -DCHRONOS_WEB=ON -DCHRONOS_UNIT_DIR=%{_unitdir} $llhttp \
  -DCHRONOS_OMIT="$OMIT_PACKAGES" -DCHRONOS_FAST_BUILD="$FAST_BUILD"
cmake --build build-rpm %{?_smp_mflags}

%install
DESTDIR=%{buildroot} cmake --install build-rpm --strip
find %{buildroot}%{_mandir} -type f -exec gzip -9n {} +
install -d -m 0750 %{buildroot}%{state_dir}
install -d -m 0700 %{buildroot}%{state_dir}-agent
install -D -m 0644 packaging/pam/fedora/chronos %{buildroot}/etc/pam.d/chronos
rm %{buildroot}/usr/share/doc/chronos/LICENSE

%pre
getent group chronos >/dev/null || groupadd -r chronos
getent passwd chronos >/dev/null || \
  useradd -r -g chronos -d %{state_dir} -s /sbin/nologin -c "Chronos, the distributed cron" chronos
getent group chronos-admin >/dev/null || groupadd -r chronos-admin
getent group chronos-jobs >/dev/null || groupadd -r chronos-jobs
getent passwd chronos-jobs >/dev/null || \
  useradd -r -g chronos-jobs -d %{state_dir}-jobs -s /sbin/nologin -c "Jobs of Chronos" chronos-jobs
exit 0

%post
if [ "$1" -eq 1 ]; then chronos-setup first; else chronos-setup upgrade || [ $? = 78 ]; fi
[ "$1" -ne 1 ] || systemctl --no-reload preset chronos.service || :
[ ! -d /run/systemd/system ] || systemctl daemon-reload || :

%preun
if [ "$1" -eq 0 ]; then
  systemctl --no-reload disable chronos.service || :
  # The script fails if the node must not stop yet.
  if %{helpers}/before-removal && [ -d /run/systemd/system ]; then
    systemctl stop chronos.service || :
  fi
fi

%postun
if [ -d /run/systemd/system ]; then
  systemctl daemon-reload || :
  # The daemon hands over leadership, and its commands continue.
  [ "$1" -eq 0 ] || systemctl try-restart chronos.service || :
  # The unit would stop by itself, but it has lost that setting with its file. A node that one of its jobs removes still needs it.
  [ "$1" -ne 0 ] || systemctl is-active --quiet chronos.service || systemctl stop chronos-tmp.service 2>/dev/null || :
fi

%pre agent
getent group chronos-agent >/dev/null || groupadd -r chronos-agent
getent passwd chronos-agent >/dev/null || \
  useradd -r -g chronos-agent -d /nonexistent -s /sbin/nologin -c "Network process of the Chronos agent" chronos-agent
getent group chronos-jobs >/dev/null || groupadd -r chronos-jobs
getent passwd chronos-jobs >/dev/null || \
  useradd -r -g chronos-jobs -d %{state_dir}-jobs -s /sbin/nologin -c "Jobs of Chronos" chronos-jobs
exit 0

%post agent
%{helpers}/agent-setup folders
[ "$1" -ne 1 ] || systemctl --no-reload preset chronos-agent.service || :
[ "$1" -eq 1 ] || %{helpers}/agent-setup check
[ ! -d /run/systemd/system ] || systemctl daemon-reload || :

%preun agent
if [ "$1" -eq 0 ]; then
  %{helpers}/agent-setup remove || exit 1
  systemctl --no-reload disable chronos-agent.service || :
elif [ -e %{state_dir}-agent/replace-cron ] && ! %{helpers}/chronos-agent --help | grep -q replace-cron; then
  # A downgrade has replaced the program. The stand-in ends by itself, when no agent accepts its next minute.
  rm -f %{state_dir}-agent/replace-cron /run/systemd/system/cron*.service.d/zz-chronos.conf
fi

%postun agent
if [ -d /run/systemd/system ]; then
  systemctl daemon-reload || :
  if [ "$1" -ne 0 ]; then
    systemctl try-restart chronos-agent.service || :
  elif ! grep -q /chronos-agent-runs.service /proc/self/cgroup; then
    # If a job removes the package, it would kill rpm.
    systemctl stop chronos-agent-runs.service 2>/dev/null || :
  fi
fi

%files
%license LICENSE
%doc %{_docdir}/chronos
%config(noreplace) /etc/chronos/chronos.yaml
# rpm has no purge, so a removal deletes the list of allowed users.
%ghost %attr(0644,root,root) /etc/chronos/users
%dir /etc/chronos
%{_bindir}/chronos-setup
%{helpers}/before-start
%{helpers}/after-stop
%{helpers}/before-removal
%{helpers}/consent-setup
%{_unitdir}/chronos-cleanup.service
%{_unitdir}/chronos-commands.socket
%{_unitdir}/chronos-commands@.service
%{_unitdir}/chronos-crontabs.service
%{_unitdir}/chronos-crontabs.timer
%{_unitdir}/chronos-tmp.service
%{_unitdir}/chronos.service
/usr/lib/sysusers.d/chronos.conf
%dir %{_datadir}/chronos
%{_datadir}/chronos/systemd
%{_mandir}/man5/chronos.yaml.5*
%{_mandir}/man8/chronos-setup.8*
%attr(0750,chronos,chronos) %dir %{state_dir}

%files agent
%license LICENSE
%dir /etc/chronos
%{helpers}/agent-setup
%{helpers}/chronos-agent
%{helpers}/end-runs
%{helpers}/prepare-runs-cgroup
/usr/lib/chronos/chronos-agent
%{_unitdir}/chronos-agent*.service
/usr/lib/sysusers.d/chronos-agent.conf
%{_mandir}/man8/chronos-agent.8*
%attr(0700,root,root) %dir %{state_dir}-agent

%files common
%license LICENSE packaging/debian/copyright
%config(noreplace) /etc/pam.d/chronos
%{_bindir}/chronos
%dir %{helpers}
%{helpers}/chronos-shell-guardian
%dir /usr/lib/chronos
/usr/lib/chronos/chronos-plugin-host
/usr/lib/chronos/chronos-supervisor
%dir /usr/lib/chronos/plugins
/usr/lib/chronos/plugins/executor_http.so
/usr/lib/chronos/plugins/executor_shell.so
/usr/lib/chronos/plugins/executor_smtp.so
/usr/lib/chronos/plugins/storage_*.so
/usr/lib/chronos/plugins/chronos-shell-guardian
/usr/lib/chronos/plugins/chronos-list-files
%{_mandir}/man7/chronos-plugins.7*
%{_mandir}/man8/chronos.8*

%if %{with sql}
%files executor-sql
%license LICENSE
/usr/lib/chronos/plugins/executor_sql.so
%endif

%if %{with container}
%files executor-container
%license LICENSE
/usr/lib/chronos/chronos-docker-jobs
/usr/lib/chronos/plugins/executor_container.so
%endif

%if %{with kubernetes}
%files executor-kubernetes
%license LICENSE
/usr/lib/chronos/plugins/executor_kubernetes.so
%endif

%if %{with mqtt}
%files executor-mqtt
%license LICENSE
/usr/lib/chronos/plugins/executor_mqtt.so
%endif

%if %{with ssh}
%files executor-ssh
%license LICENSE
/usr/lib/chronos/plugins/chronos-ssh
%endif

%files -n chronosctl
%license LICENSE
%{_bindir}/chronosctl
%{_datadir}/bash-completion/completions/chronosctl
%{_datadir}/fish/vendor_completions.d/chronosctl.fish
%{_datadir}/zsh/site-functions/_chronosctl
%{_mandir}/man1/chronosctl.1*

%if %{with dev}
%files devel
%license LICENSE
%doc sdk/abi-symbols.md docs/reference/plugins.md docs/reference/program-executors.md
%{_bindir}/chronos-plugin-check
%{_includedir}/chronos
/usr/lib/cmake/ChronosPlugin
%dir %{_datadir}/chronos
%{_datadir}/chronos/templates
%{_datadir}/pkgconfig/chronos-plugin.pc
%{_mandir}/man1/chronos-plugin-check.1*
%endif

%changelog
* %{date_} %{maintainer_} - %{version}-%{release}
- Commit %{commit_}; CHANGELOG.md says what changed.
