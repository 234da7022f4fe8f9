/**
 * Judges what the kernel's packet filter does with incoming packets, from the output of nft(8) and iptables-save(8).
 * Pure.
 */

/**
 * `closed`: packets are dropped unless a rule accepts them. `partly`: some packets are dropped, but this module does
 * not determine which.
 */
export type FirewallInputRules = 'open' | 'closed' | 'partly';

interface Chain {
  isInput: boolean;
  /** Which packets the chain drops if no rule accepts them. null: it drops none. */
  drops: 'all' | 'some' | null;
  readonly leadsTo: string[];
}

/** Printed after the output of each program that succeeded in reading the rules. */
const READ = '# read';

/** null: no program could read the rules, or the output is incomplete. */
export function judgeFirewallInputRules(lines: readonly string[]): FirewallInputRules | null {
  if (lines.at(-1) !== READ) return null;
  const chains = chainsOf(lines);
  const input = [...chains.values()].filter(({ isInput }) => isInput);
  if (input.some(({ drops }) => drops === 'all')) return 'closed';
  const reached = new Set(input);
  for (const { leadsTo } of reached) for (const name of leadsTo) reached.add(chains.get(name) ?? newChain());
  return [...reached].some(({ drops }) => drops !== null) ? 'partly' : 'open';
}

function newChain(): Chain {
  return { isInput: false, drops: null, leadsTo: [] };
}

function chainsOf(lines: readonly string[]): Map<string, Chain> {
  const chains = new Map<string, Chain>();
  let table = '';
  let current = '';
  const chain = (name: string): Chain => chains.getOrInsertComputed(`${table} ${name}`, newChain);
  for (const line of lines.map((one) => one.trim())) {
    const opened = /^(?:table (.*) \{|\*(.*))$/.exec(line);
    const named = /^chain (\S+) \{$/.exec(line) ?? /^:(\S+) (\S+)/.exec(line) ?? /^-A (\S+)/.exec(line);
    if (opened) table = opened[1] ?? `iptables ${opened[2]}`;
    if (named) current = named[1] ?? '';
    const at = chain(current);
    if (/\bhook input\b/.test(line) || line.startsWith(':INPUT ')) at.isInput = true;
    const [, next] = /(?:\b(?:jump|goto)| -[jg]) (\S+)/.exec(line) ?? [];
    if (next !== undefined) at.leadsTo.push(`${table} ${next}`);
    if (dropsAll(line)) at.drops = 'all';
    else if (/\b(?:drop|reject)\b| -j (?:DROP|REJECT)\b/.test(line)) at.drops ??= 'some';
  }
  return chains;
}

/** True for a chain's policy, and for a rule without a condition. */
function dropsAll(line: string): boolean {
  return (
    /\bpolicy drop;|^:\S+ DROP |^-A \S+ -j (?:DROP|REJECT)\b/.test(line) ||
    /^(?:counter packets \d+ bytes \d+ )?(?:drop|reject(?: with .*)?)$/.test(line)
  );
}
