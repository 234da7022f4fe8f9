/**
 * Tests whether hosts can reach each other on the cluster's ports, and how fast, before anything is installed. On
 * each host, a listener opens the free ports for some seconds and sends a word that only this check knows. Each host
 * connects to the others. The word proves that it reached the listener, and not a firewall or another program. Both
 * programs are a few lines of Python or Perl, whichever the host has.
 */
import { pythonOrPerlCommand } from '../../../../hosts/registry/interpreted.ts';
import type { ShellCommand } from '../../../../hosts/ssh/basics/shell-command.ts';

/** The listener exits when its stdin ends, or after this time. */
export const LINK_PROBE_LISTEN_SECONDS = 60;
const CONNECT_SECONDS = 2;
const CALLS = 5;

const pythonListener = `
import select, socket, sys
word, addr = sys.argv[1].encode(), sys.argv[2]
family = socket.AF_INET6 if ":" in addr else socket.AF_INET
socks = []
for port in map(int, sys.argv[3:]):
    s = socket.socket(family)
    s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    try:
        s.bind((addr, port)); s.listen(64); socks.append(s)
    except OSError as e:
        print("taken %d %s" % (port, e.strerror))
print("ready"); sys.stdout.flush()
while True:
    ready = select.select(socks + [sys.stdin], [], [], ${LINK_PROBE_LISTEN_SECONDS})[0]
    if not ready or sys.stdin in ready: break
    for s in ready:
        c = s.accept()[0]
        try: c.sendall(word)
        except OSError: pass
        c.close()
`;

/** Only the main thread prints: the lines of several threads would run into each other. */
const pythonCaller = `
import errno, socket, sys, threading, time
word = sys.argv[1].encode(); lines = []
def call(target):
    addr, port = target.rsplit(":", 1)
    times = []; state = "open"
    for _ in range(${CALLS}):
        s = None; silent = "timeout"
        try:
            began = time.perf_counter()
            s = socket.create_connection((addr, int(port)), ${CONNECT_SECONDS})
            times.append("%d" % ((time.perf_counter() - began) * 1e6)); silent = "other"
            addr = s.getpeername()[0]  # a slow name server must not look like a slow link
            got = b""
            while len(got) < len(word):
                more = s.recv(64)
                if not more: break
                got += more
            if got != word: state = "other"; break
        except (socket.gaierror, UnicodeError): state = "unresolved"; break
        except socket.timeout: state = silent; break
        except OSError as e:
            state = "refused" if e.errno == errno.ECONNREFUSED else "reset" if e.errno == errno.ECONNRESET else "unreachable"; break
        finally:
            if s: s.close()
    lines.append("call %s %s %s" % (target, state, ",".join(times)))
threads = [threading.Thread(target=call, args=(t,)) for t in sys.argv[2:]]
for t in threads: t.start()
for t in threads: t.join()
for line in lines: print(line)
`;

const perlListener = `
use IO::Socket::IP; use IO::Select;
my ($word, $addr, @ports) = @ARGV; my $set = IO::Select->new(\\*STDIN); $| = 1;
$SIG{PIPE} = "IGNORE";
for my $port (@ports) {
  my $s = IO::Socket::IP->new(LocalHost => $addr, LocalPort => $port, Listen => 64, ReuseAddr => 1);
  if ($s) { $set->add($s) } else { print "taken $port $!\\n" }
}
print "ready\\n";
OUTER: while (my @ready = $set->can_read(${LINK_PROBE_LISTEN_SECONDS})) {
  for my $s (@ready) {
    last OUTER if $s == \\*STDIN;
    my $c = $s->accept or next; print $c $word; close $c;
  }
}
`;

const perlCaller = `
use IO::Socket::IP; use IO::Select; use Errno qw(ECONNREFUSED ECONNRESET ETIMEDOUT); $| = 1;
my ($word, @targets) = @ARGV;
my $clock = \`uname -m\` =~ /^x86_64/ ? 228 : 113;
sub now { my $t = pack("q2", 0, 0); syscall($clock, 1, $t); my ($s, $n) = unpack("q2", $t); return $s * 1e6 + $n / 1e3 }
for my $target (@targets) {
  next if fork;
  my ($addr, $port) = $target =~ /^(.*):(\\d+)$/; my @times; my $state = "open";
  if ((Socket::getaddrinfo($addr, $port))[0]) { print "call $target unresolved \\n"; exit }
  for (1 .. ${CALLS}) {
    my $began = now();
    my $s = IO::Socket::IP->new(PeerHost => $addr, PeerPort => $port, Timeout => ${CONNECT_SECONDS});
    if (!$s) {
      $state = $! == ECONNREFUSED ? "refused" : $! == ECONNRESET ? "reset" : $! == ETIMEDOUT ? "timeout" : "unreachable"; last;
    }
    push @times, int(now() - $began); $addr = $s->peerhost // $addr;
    my $got = ""; my $wait = IO::Select->new($s);
    while (length($got) < length($word)) { $wait->can_read(${CONNECT_SECONDS}) && sysread($s, my $more, 64) or last; $got .= $more }
    if ($got ne $word) { $state = "other"; last }
    close $s;
  }
  print "call $target $state ", join(",", @times), "\\n"; exit;
}
1 while wait != -1;
`;

/** Prints `taken PORT why` for each port that it cannot open, then `ready`. `word`: [a-z0-9]+. */
export function linkProbeListenCommand(at: { word: string; address: string; ports: readonly number[] }): ShellCommand {
  return pythonOrPerlCommand({ python: pythonListener, perl: perlListener }, [
    at.word,
    at.address,
    ...at.ports.map(String),
  ]);
}

/** Prints one line per target, for `parseLinkProbeResults`. */
export function linkProbeConnectCommand(
  word: string,
  targets: readonly { address: string; port: number }[],
): ShellCommand {
  const named = targets.map(({ address, port }) => `${address}:${port}`);
  return pythonOrPerlCommand({ python: pythonCaller, perl: perlCaller }, [word, ...named]);
}

export type LinkProbeState =
  /** Every connection received the word of this check. */
  | 'open'
  /** Something else than this check's listener answered. */
  | 'other'
  | 'refused'
  | 'reset'
  | 'timeout'
  /** The caller does not know the name. */
  | 'unresolved'
  | 'unreachable';

export interface LinkProbeResult {
  readonly address: string;
  readonly port: number;
  readonly state: LinkProbeState;
  /** Time to connect, for each successful connection. */
  readonly roundTripMs: readonly number[];
}

const callLine = /^call (.+):(\d+) (open|other|refused|reset|timeout|unresolved|unreachable) ([\d,]*)$/;

export function parseLinkProbeResults(stdout: string): LinkProbeResult[] {
  return stdout.split('\n').flatMap((line) => {
    const found = callLine.exec(line);
    if (found === null) return [];
    const times = (found[4] ?? '').split(',').filter((time) => time !== '');
    return [
      {
        address: found[1] ?? '',
        port: Number(found[2]),
        state: found[3] as LinkProbeState,
        roundTripMs: times.map((time) => Number(time) / 1000),
      },
    ];
  });
}
