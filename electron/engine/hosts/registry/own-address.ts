/**
 * Tries on a host what a node does with its address: it resolves a name there, takes the first result that is not
 * IPv6 link-local (else the first), and binds a socket to it.
 */
import { shellQuote } from '../ssh/basics/shell-command.ts';
import { pythonOrPerlCommand, NO_INTERPRETER_EXIT_CODE } from './interpreted.ts';

export interface OwnAddressCheck {
  /**
   * `untried`: the host cannot run the test, or did not finish it. `local`: only the host itself could connect to the
   * address. `foreign`: none of the host's interfaces has the address.
   */
  readonly state: 'usable' | 'untried' | 'unresolved' | 'local' | 'foreign';
  /** What the host resolves the address to. null: it does not resolve. */
  readonly resolved: string | null;
  /** The line of /etc/hosts that provides the resolved address. */
  readonly hostsLine: number | null;
  /** The host's end of the SSH connection. null: unknown. */
  readonly reachedAt: string | null;
}

const WITHIN_SECONDS = 10;

const python = `
import errno, re, signal, socket, sys
signal.alarm(${WITHIN_SECONDS})
try: results = socket.getaddrinfo(sys.argv[1], 0, 0, socket.SOCK_STREAM)
except (OSError, UnicodeError): print("bind=unresolved"); sys.exit()
found = ([one for one in results if not re.match("fe[89ab].:", one[4][0])] + results)[0]
state = "bound"
try: socket.socket(found[0]).bind(found[4])
except OSError as e: state = "foreign" if e.errno == errno.EADDRNOTAVAIL else "untried"
print("bind=%s %s" % (state, found[4][0]))
`;

const perl = `
use Socket qw(:addrinfo SOCK_STREAM); use Errno;
alarm ${WITHIN_SECONDS};
my ($error, @results) = getaddrinfo($ARGV[0], "0", {socktype => SOCK_STREAM});
if ($error) { print "bind=unresolved\\n"; exit }
my ($found) = (grep({ (getnameinfo($_->{addr}, NI_NUMERICHOST))[1] !~ /^fe[89ab].:/ } @results), @results);
my $s;
my $state = socket($s, $found->{family}, SOCK_STREAM, 0) && bind($s, $found->{addr}) ? "bound" : $!{EADDRNOTAVAIL} ? "foreign" : "untried";
print "bind=$state ", (getnameinfo($found->{addr}, NI_NUMERICHOST))[1], "\\n";
`;

/** A shell function that reads the lines of `getent ahosts`, and prints the address that counts. */
const chosenAddress = `chosen_address() (chosen=
while read -r one _; do case $one in fe[89ab]?:*) chosen=\${chosen:-$one} ;; *) chosen=$one; break ;; esac; done
echo "$chosen")`;

/** True for addresses at which no other host can connect: loopback, and IPv6 addresses that need an interface. */
export function isLocalOnlyAddress(address: string): boolean {
  return /^((::ffff:)?127(\.\d+){3}|::1|fe80:.*|(.*\.)?localhost)$/i.test(address);
}

/**
 * Shell lines that need the `say` function. They skip the test for the address at which SSH arrived, and for an
 * explicit loopback address, which means that the hosts share one machine.
 */
export function ownAddressCheckScript(address: string): string {
  if (isLocalOnlyAddress(address)) return `say bind ${shellQuote(`given ${address}`)}`;
  return `${chosenAddress}
address=${shellQuote(address)}
set -- \${SSH_CONNECTION:-}
say reachedAt "\${3:-}"
if [ "\${3:-}" = "$address" ]; then say bind "given $address"
else
  (${pythonOrPerlCommand({ python, perl }, [address])}) </dev/null 2>/dev/null
  [ $? != ${NO_INTERPRETER_EXIT_CODE} ] || say bind "untried $(timeout ${WITHIN_SECONDS} getent ahosts "$address" 2>/dev/null | chosen_address)"
  awk -v name="$address" '{sub(/#.*/, ""); for (at = 2; at <= NF; at++) if (tolower($at) == tolower(name)) print "hostsLine=" NR, $1}' /etc/hosts 2>/dev/null
fi`;
}

export function parseOwnAddressCheck(stdout: string): OwnAddressCheck {
  const [, said = 'untried', resolved = null] = /^bind=(\w+)(?: (\S+))?$/m.exec(stdout) ?? [];
  const reachedAt = /^reachedAt=(\S+)$/m.exec(stdout)?.[1] ?? null;
  const line = [...stdout.matchAll(/^hostsLine=(\d+) (\S+)$/gm)].find(([, , address]) => address === resolved);
  const found = { resolved, reachedAt, hostsLine: line === undefined ? null : Number(line[1]) };
  if (said === 'given') return { ...found, state: 'usable' };
  // A loopback result is acceptable only if SSH also arrived through loopback: the host is then the console's own computer.
  if (resolved !== null && isLocalOnlyAddress(resolved) && !isLocalOnlyAddress(reachedAt ?? ''))
    return { ...found, state: 'local' };
  if (said === 'bound') return { ...found, state: 'usable' };
  return { ...found, state: said === 'unresolved' || said === 'foreign' ? said : 'untried' };
}

/** A name that a host cannot use to reach another one. */
export interface UnusableHostName {
  readonly name: string;
  /** null: the name is unknown there. Otherwise it leads back to the host itself. */
  readonly resolved: string | null;
}

/** Shell lines that resolve the names among these addresses, all at once. A name without an answer in time is left out. */
export function resolvePeersScript(addresses: readonly string[]): string {
  const names = [...new Set(addresses)].filter((one) => !/^[\d.]+$|:/.test(one) && !isLocalOnlyAddress(one));
  if (names.length === 0) return '';
  return `${chosenAddress}
for name in ${names.map(shellQuote).join(' ')}; do (
  found=$(timeout ${WITHIN_SECONDS} getent ahosts "$name" 2>/dev/null)
  case $? in 0|2) printf 'name\\t%s\\t%s\\n' "$name" "$(echo "$found" | chosen_address)" ;; esac
) & done; wait`;
}

export function parseUnusableHostNames(stdout: string): UnusableHostName[] {
  return [...stdout.matchAll(/^name\t(\S+)\t(\S*)$/gm)]
    .map(([, name = '', resolved = '']) => ({ name, resolved: resolved || null }))
    .filter(({ resolved }) => resolved === null || isLocalOnlyAddress(resolved))
    .toSorted((a, b) => a.name.localeCompare(b.name));
}
