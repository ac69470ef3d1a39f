# The tests of packages, release files and other platforms. Each builds what it tests from the commit HEAD.

chronos_long_test(packages "tier=long part=packages" sh packaging/tests/run.sh short)
chronos_long_test(packages "tier=long part=upgrade" sh packaging/tests/run.sh upgrade)
chronos_long_test(packages "tier=long part=survival" sh packaging/tests/run.sh survival)
chronos_long_test(packages "tier=long part=everyday" sh packaging/tests/run.sh everyday)
chronos_long_test(packages "tier=long part=patch_day" sh packaging/tests/run.sh patch_day)
chronos_long_test(packages "tier=long part=leaving_cron" sh packaging/tests/run.sh leaving_cron)
chronos_long_test(packages "tier=long part=second_peers" sh packaging/tests/run.sh ansible)

chronos_long_test(release "tier=long part=installer" sh packaging/tests/release.sh installer)
chronos_long_test(release "tier=long part=archives" sh packaging/tests/release.sh amd64 again)
chronos_long_test(release "tier=long part=layer needs=long" sh packaging/tests/release.sh layer)
chronos_long_test(release "tier=long part=archives_arm64" sh packaging/tests/release.sh arm64)
chronos_long_test(release "tier=long part=publishing" sh packaging/tests/release.sh publishing)
chronos_long_test(release "tier=long part=published" sh packaging/tests/release.sh published rpms image)

chronos_long_test(platforms "tier=long part=compilers" sh packaging/tests/platforms.sh musl oldest)
chronos_long_test(platforms "tier=long part=dnf" sh packaging/tests/platforms.sh dnf)
chronos_long_test(platforms "tier=long part=arm64" sh packaging/tests/platforms.sh arm64)
chronos_long_test(platforms "tier=long part=bookworm" sh packaging/tests/platforms.sh package:bookworm readme:bookworm)
chronos_long_test(platforms "tier=long part=trixie" sh packaging/tests/platforms.sh package:trixie clone:trixie)
chronos_long_test(platforms "tier=long part=unstable" sh packaging/tests/platforms.sh readme:sid)
chronos_long_test(platforms "tier=long part=bookworm_gate" sh packaging/tests/platforms.sh gate:bookworm)
chronos_long_test(platforms "tier=long part=trixie_gate" sh packaging/tests/platforms.sh gate:trixie)

foreach(release 12afcc3 08b9445 d3c5616 5e015ff 9f311b7 5c9da8c)
  chronos_long_test(${release} "tier=long part=upgrade_older CHRONOS_TEST_RELEASED=${release}" sh packaging/tests/run.sh upgrade)
endforeach()
