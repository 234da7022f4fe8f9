/** Judges what firewalld does with a port (firewalld.zones(5), firewalld.richlanguage(5)). Pure. */
import type { FirewalldBlock, FirewalldConfig } from '../probes/firewalld.ts';

export interface FirewallAccess {
  /** The port's state for senders that no rule names. `unknown`: a service that might open the port could not be read. */
  readonly forOthers: 'open' | 'shut' | 'unknown';
  /** Senders that get through although others do not. */
  readonly only: readonly string[];
  /** Senders that do not get through although others do. */
  readonly except: readonly string[];
  /** A rich rule that shuts the port even if the zone lists it. */
  readonly deniedBy: string | null;
}

/** The zone of the interface that has the address. */
export function firewalldZoneFor({ zones, interfaces, defaultZone }: FirewalldConfig, address: string): string {
  const name = interfaces.get(address) ?? '';
  return zones.find(({ words }) => words.get('interfaces')?.includes(name))?.name ?? defaultZone;
}

/**
 * Determines which senders can open TCP connections to this address and port. A zone that matches the sender's address
 * takes precedence over the interface's zone.
 */
export function firewallAccessOf(firewalld: FirewalldConfig, to: { address: string; port: number }): FirewallAccess {
  const name = firewalldZoneFor(firewalld, to.address);
  const main = firewalld.zones.find((zone) => zone.name === name);
  if (main === undefined) return { forOthers: 'unknown', only: [], except: [], deniedBy: null };
  const passage = throughZone(main, firewalld.services, to);
  const [only, except] = [[...passage.only], [...passage.except]];
  for (const zone of firewalld.zones.filter((one) => one !== main)) {
    const sources = zone.words.get('sources') ?? [];
    if (sources.length === 0) continue;
    const own = throughZone(zone, firewalld.services, to);
    only.push(...(own.forOthers === 'open' ? sources : own.only));
    if (own.forOthers === 'shut' && own.only.length === 0) except.push(...sources);
  }
  return passage.forOthers === 'open' ? { ...passage, only: [], except } : { ...passage, only, except: [] };
}

interface Rule {
  /** Lower comes first. At priority 0, rules that deny come before those that accept. */
  readonly rank: number;
  readonly accepts: boolean;
  /** null: all senders. */
  readonly source: string | null;
  /** null: unknown. */
  readonly matches: boolean | null;
  readonly written: string;
}

const DENY_AT_ZERO = -0.5;

function throughZone(
  zone: FirewalldBlock,
  services: readonly FirewalldBlock[],
  to: { address: string; port: number },
): FirewallAccess {
  const listed = { rank: 0, accepts: true, source: null, written: '' };
  const named = (zone.words.get('services') ?? []).map((name) => serviceHas(name, services, to.port));
  const rules: Rule[] = [
    ...[hasPort(zone, to.port), ...named].map((matches) => ({ ...listed, matches })),
    ...zone.rules.flatMap((rule) => richRule(rule, services, to) ?? []),
  ].toSorted((a, b) => a.rank - b.rank);
  const last = rules.find(({ matches, source }) => matches === true && source === null);
  const before = last === undefined ? rules : rules.slice(0, rules.indexOf(last));
  const sources = (accepts: boolean) =>
    before.flatMap((rule) => (rule.matches && rule.accepts === accepts ? (rule.source ?? []) : []));
  const isOpen = last?.accepts ?? zone.words.get('target')?.[0] === 'ACCEPT';
  const isUnsure = before.some(({ matches, accepts }) => matches === null && accepts !== isOpen);
  return {
    forOthers: isUnsure ? 'unknown' : isOpen ? 'open' : 'shut',
    only: sources(true),
    except: sources(false),
    deniedBy: last !== undefined && last.rank < 0 && !last.accepts ? last.written : null,
  };
}

/** null: the rule neither accepts nor denies, or is for other traffic. */
function richRule(
  written: string,
  services: readonly FirewalldBlock[],
  to: { address: string; port: number },
): Rule | null {
  // A log's prefix is free text.
  const rule = written.replace(/prefix="[^"]*"/, '');
  const value = (key: string) => new RegExp(` ${key}="([^"]*)"`).exec(rule)?.[1];
  const action = /\s(accept|reject|drop)(\s|$)/.exec(rule)?.[1];
  const family = to.address.includes(':') ? 'ipv6' : 'ipv4';
  const isOther = /\s(icmp-block|icmp-type|masquerade|forward-port|source-port)(\s|$)/.test(rule);
  if (action === undefined || isOther || (value('family') ?? family) !== family) return null;
  const end = (name: string) => new RegExp(` ${name} (NOT )?\\w+="([^"]*)"`, 'i').exec(rule) ?? [];
  const [, notFrom, from] = end('source');
  const [, notTo, at] = end('destination');
  const [service, ports, protocol] = [value('service name'), value('port port'), value('protocol value')];
  const isForPort =
    service !== undefined
      ? serviceHas(service, services, to.port)
      : ports !== undefined
        ? ruleAllowsPort(`${ports}/${value('protocol')}`, to.port)
        : (protocol ?? 'tcp') === 'tcp';
  const isForAddress = at === undefined ? true : isDestination(at, to.address, notTo !== undefined);
  const accepts = action === 'accept';
  return {
    rank: Number(value('priority') ?? 0) || (accepts ? 0 : DENY_AT_ZERO),
    accepts,
    source: from === undefined ? null : `${notFrom === undefined ? '' : 'all but '}${from}`,
    matches: isForPort === false || isForAddress === false ? false : isForPort && isForAddress,
    written,
  };
}

/** null: unknown, as for an ipset or an IPv6 network. */
function isDestination(network: string, address: string, isInverted: boolean): boolean | null {
  if (network === address) return !isInverted;
  const [, start, bits = '32'] = /^([\d.]+)(?:\/(\d+))?$/.exec(network) ?? [];
  if (start === undefined || !/^[\d.]+$/.test(address)) return null;
  const prefixOf = (dotted: string) =>
    Math.floor(dotted.split('.').reduce((sum, byte) => sum * 256 + Number(byte), 0) / 2 ** (32 - Number(bits)));
  return (prefixOf(start) === prefixOf(address)) !== isInverted;
}

/** null: the service, or one that it includes, could not be read. */
function serviceHas(name: string, services: readonly FirewalldBlock[], port: number): boolean | null {
  const names = new Set([name]);
  let isComplete = true;
  for (const next of names) {
    const service = services.find((one) => one.name === next);
    if (service === undefined) isComplete = false;
    else if (hasPort(service, port)) return true;
    for (const included of service?.words.get('includes') ?? []) names.add(included);
  }
  return isComplete ? false : null;
}

function hasPort({ words }: FirewalldBlock, port: number): boolean {
  return (
    (words.get('ports') ?? []).some((one) => ruleAllowsPort(one, port)) ||
    words.get('protocols')?.includes('tcp') === true
  );
}

/**
 * Rules may be `2380/tcp`, `2379-2380/tcp`, `2379,2380/tcp` or `2380` (all protocols). `any` and ufw's `Anywhere`
 * mean all ports.
 */
export function ruleAllowsPort(rule: string, port: number): boolean {
  if (rule === 'any' || rule === 'Anywhere') return true;
  const [ports = '', protocol = 'tcp'] = rule.split('/');
  const isWithin = (range: string): boolean => {
    const [, first, last = first] = /^(\d+)(?:[-:](\d+))?$/.exec(range) ?? [];
    return Number(first) <= port && port <= Number(last);
  };
  return protocol === 'tcp' && ports.split(',').some(isWithin);
}
