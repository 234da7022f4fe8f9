/** Firewall rules as `nft` and `iptables-save` print them. */
import type { ObservedChange } from '../contract/common/observed-change.ts';

const MAX_RULE_LENGTH = 160;
const SHOWN_RULES = 2;
/** The tables of Synod's faults are left out, because the audit log has them. */
const RULE_EVENT = /^(add|create|insert|replace|delete) (table|chain|rule|set|map|element) \w+ (?!synod_)/;

/** Without its counters, and without its comment, in which people write anything. The line may be cut off. */
export function shortFirewallRule(line: string): string {
  const rule = line
    .replace(/ (-m comment )?(--)?comment ("([^"\\]|\\.)*"?|\S+)| \/\*.*\*\/| counter( packets \d+ bytes \d+)?/g, '')
    .trim();
  return rule.length > MAX_RULE_LENGTH ? `${rule.slice(0, MAX_RULE_LENGTH)}…` : rule;
}

/** Sums up lines of `nft monitor`, which also reports the rules of iptables-nft. null: they show no change. */
export function firewallChangeOf(lines: readonly string[]): ObservedChange | null {
  const events = lines.filter((line) => RULE_EVENT.test(line)).map(shortFirewallRule);
  const rank = (line: string) => (/\b(drop|reject)\b/i.test(line) ? 2 : Number(/^\w+ (rule|element) /.test(line)));
  const best = events.reduce((most, line) => Math.max(most, rank(line)), 0);
  const shown = events.filter((line) => rank(line) === best).slice(0, SHOWN_RULES);
  if (shown.length === 0) return null;
  const more = events.length > shown.length ? ` (and ${events.length - shown.length} more)` : '';
  return { kind: 'firewall', text: `the firewall was changed: ${shown.join('; ')}${more}` };
}
