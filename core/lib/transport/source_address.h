/* Chooses the address from which a socket calls. Any thread. */
#ifndef CHRONOS_LIB_TRANSPORT_SOURCE_ADDRESS_H
#define CHRONOS_LIB_TRANSPORT_SOURCE_ADDRESS_H

/* Makes the socket avoid temporary IPv6 addresses (RFC 8981), which expire within days. Call it before connect(2) if
 * other nodes will use the socket's address. It does nothing for IPv4. */
void source_address_prefer_stable(int fd);

#endif
