/** Like the relay of `relay.ts`, for a host that has no runtime yet. It connects to one address. */
import type { ShellCommand } from '../ssh/basics/shell-command.ts';
import { pythonOrPerlCommand } from './interpreted.ts';

const python = `import os, select, socket, sys
def send(to, data):
  while data: data = data[os.write(to, data):]
try:
  far = socket.create_connection((sys.argv[1], int(sys.argv[2])), 5)
  far.settimeout(None)
  far.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
  send(1, bytes(1))
  while True:
    for ready in select.select([0, far.fileno()], [], [])[0]:
      data = os.read(ready, 1 << 16)
      if not data: sys.exit()
      send(1 if ready else far.fileno(), data)
except OSError as error: sys.exit(error.strerror or str(error))`;

const perl = `use IO::Socket::IP; use IO::Select;
my $far = IO::Socket::IP->new(PeerHost => $ARGV[0], PeerPort => $ARGV[1], Timeout => 5) or die "$@\\n";
setsockopt($far, 6, 1, 1); $| = 1; print chr(0);
my $both = IO::Select->new(\\*STDIN, $far);
while (my @ready = $both->can_read) {
  for my $from (@ready) { sysread($from, my $data, 65536) or exit; print { $from == $far ? *STDOUT : $far } $data }
}`;

export function interpretedRelayCommand({ host, port }: { host: string; port: number }): ShellCommand {
  return pythonOrPerlCommand({ python, perl }, [host, String(port)]);
}
