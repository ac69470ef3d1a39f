# make, make check, make install. Where the SDK is not in a standard place: PKG_CONFIG_PATH=<prefix>/share/pkgconfig make
PKG_CONFIG ?= pkg-config
CC ?= cc
CFLAGS ?= -O2 -g -Wall -Wextra
plugindir := $(shell $(PKG_CONFIG) --variable=plugindir chronos-plugin)
versionscript := $(shell $(PKG_CONFIG) --variable=versionscript chronos-plugin)
ifeq ($(versionscript)$(filter clean,$(MAKECMDGOALS)),)
  $(error The SDK of Chronos was not found: PKG_CONFIG_PATH=<prefix>/share/pkgconfig make)
endif

executor_hello.so: executor_hello.c Makefile
	$(CC) $(CFLAGS) $(shell $(PKG_CONFIG) --cflags chronos-plugin) -fPIC -fvisibility=hidden -shared -pthread \
	  -Wl,--version-script=$(versionscript) -Wl,-z,defs -Wl,-z,nodelete -Wl,-z,relro -Wl,-z,now -Wl,-z,noexecstack \
	  -o $@ executor_hello.c $(LDFLAGS)

check: executor_hello.so
	$(shell $(PKG_CONFIG) --variable=check chronos-plugin) --job '{"name": "reader"}' --job '{"delay": "1h"}' ./executor_hello.so

install: executor_hello.so
	install -D -m 0644 executor_hello.so $(DESTDIR)$(plugindir)/executor_hello.so

clean:
	rm -f executor_hello.so

.PHONY: check install clean
