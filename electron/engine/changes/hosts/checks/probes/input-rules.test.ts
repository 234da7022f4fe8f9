import { expect, it } from 'vitest';
import { judgeFirewallInputRules } from './input-rules.ts';

/** Output of nft 1.0.6 for rules that iptables 1.8.9 created. */
const nft = (rules: string, policy = 'accept') => `table ip filter {
	chain other {
		counter packets 0 bytes 0 drop
	}

	chain INPUT {
		type filter hook input priority filter; policy ${policy};
		tcp dport 22 counter packets 0 bytes 0 accept
		${rules}
	}

	chain FORWARD {
		type filter hook forward priority filter; policy drop;
	}
}
# read`;

/** Output of iptables-save 1.8.9. */
const saved = (rules: string, policy = 'ACCEPT') => `*filter
:INPUT ${policy} [0:0]
:FORWARD DROP [0:0]
:OUTPUT ACCEPT [0:0]
:other - [0:0]
-A INPUT -p tcp -m tcp --dport 22 -j ACCEPT
${rules}
-A other -j DROP
COMMIT
# read`;

it.each([
  ['no rules', '# read', 'open'],
  ['nothing dropped but what is passed on', nft(''), 'open'],
  ['a policy', nft('', 'drop'), 'closed'],
  ['a last reject', nft('counter packets 0 bytes 0 reject with icmp type host-prohibited'), 'closed'],
  ['a rule for one address', nft('ip saddr 192.0.2.1 counter packets 0 bytes 0 drop'), 'partly'],
  ['a chain that drops', nft('ip saddr 192.0.2.1 counter packets 0 bytes 0 jump other'), 'partly'],
  ['iptables: nothing dropped', saved(''), 'open'],
  ['iptables: a policy', saved('', 'DROP'), 'closed'],
  ['iptables: a last reject', saved('-A INPUT -j REJECT --reject-with icmp-host-prohibited'), 'closed'],
  ['iptables: a chain that drops', saved('-A INPUT -s 192.0.2.1/32 -j other'), 'partly'],
  ['rules that are cut', nft('', 'drop').slice(0, 200), null],
  ['nothing that could be read', '', null],
])('the host check tells if firewall input rules block ports, given %s', (_what, text, judgement) => {
  expect(judgeFirewallInputRules(text.split('\n'))).toBe(judgement);
});
