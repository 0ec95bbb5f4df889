/*
 * Preloaded into the rivals: gives their UDP sockets room for all requests in flight. Otherwise they would lose
 * most of them, or the benchmark would have to change the limits of the whole machine.
 */
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

int bind(int fd, __CONST_SOCKADDR_ARG address, socklen_t length) {
  int type, bytes = 8 << 20;
  socklen_t size = sizeof type;
  if (getsockopt(fd, SOL_SOCKET, SO_TYPE, &type, &size) == 0 && type == SOCK_DGRAM)
    setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &bytes, sizeof bytes);
  return (int)syscall(SYS_bind, fd, address, length);
}
