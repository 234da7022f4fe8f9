/** Reads firewalld's zones, with their services and rich rules. */
import { linesAfterPrefix } from '../../../../hosts/registry/script-output.ts';

/** Each call of firewall-cmd takes some tenths of a second. */
const MAX_SERVICES = 30;

/**
 * Shell lines that need the `root` function. They query only the services of zones in use, and the services that those
 * include.
 */
export const firewalldScript = String.raw`if zones=$(root firewall-cmd --list-all-zones 2>/dev/null); then
  standard=$(root sed -n 's/^DefaultZone *= *//p' /etc/firewalld/firewalld.conf 2>/dev/null)
  [ -n "$standard" ] || standard=public
  say defaultZone "$standard"
  zones=$(printf '%s\n' "$zones" | awk -v standard="$standard" '/^[^ \t]/ {used = $1 == standard || /\(.*active/} used')
  printf '%s\n' "$zones" | sed 's/^/zone=/'
  set -f
  set -- $(printf '%s\n' "$zones" | sed -n 's/^ *services://p; s/.* service name="\([^"]*\)".*/\1/p')
  asked=' '; count=0
  while [ $# -gt 0 ] && [ $count -lt ${MAX_SERVICES} ]; do
    service=$1; shift
    case "$asked" in *" $service "*) continue ;; esac
    asked="$asked$service "; count=$((count + 1))
    said=$(root firewall-cmd --info-service="$service" 2>/dev/null) || continue
    printf '%s\n' "$said" | sed 's/^/service=/'
    set -- "$@" $(printf '%s\n' "$said" | sed -n 's/^ *includes://p')
  done
  set +f
  ip -o address 2>/dev/null | awk '{sub(/\/.*/, "", $4); print "interface=" $2, $4}'
fi`;

/** A zone or a service: the words after each key, and the rich rules. */
export interface FirewalldBlock {
  readonly name: string;
  readonly words: Map<string, string[]>;
  readonly rules: string[];
}

export interface FirewalldConfig {
  readonly defaultZone: string;
  readonly zones: readonly FirewalldBlock[];
  readonly services: readonly FirewalldBlock[];
  /** Names of interfaces by their addresses. */
  readonly interfaces: ReadonlyMap<string, string>;
}

/** null: the zones could not be read. */
export function parseFirewalldConfig(stdout: string): FirewalldConfig | null {
  const [defaultZone] = linesAfterPrefix(stdout, 'defaultZone=');
  const zones = blocksOf(linesAfterPrefix(stdout, 'zone='));
  if (defaultZone === undefined || zones.length === 0) return null;
  const interfaces = linesAfterPrefix(stdout, 'interface=').map((line) => line.split(' '));
  return {
    defaultZone,
    zones,
    services: blocksOf(linesAfterPrefix(stdout, 'service=')),
    interfaces: new Map(interfaces.map(([name = '', address = '']) => [address, name])),
  };
}

function blocksOf(lines: readonly string[]): FirewalldBlock[] {
  const blocks: FirewalldBlock[] = [];
  for (const line of lines) {
    const [first = '', ...rest] = line.trim().split(/\s+/);
    if (/^\S/.test(line)) blocks.push({ name: first, words: new Map(), rules: [] });
    else if (first === 'rule') blocks.at(-1)?.rules.push(line.trim());
    else if (first.endsWith(':')) blocks.at(-1)?.words.set(first.slice(0, -1), rest);
  }
  return blocks;
}
