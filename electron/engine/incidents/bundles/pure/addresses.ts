/** Replaces addresses in texts by "address-1", "address-2" and so on. The same address always gets the same name. */
import { isWildcardAddress } from '../../../../../cluster-node/shared/contract/cluster/node-addresses.ts';
import { changedTlsSansIn } from '../../../../contract/model/settings.ts';
import type { AuditEntry } from '../../../../contract/state/audit.ts';
import { placeholders, wordPattern } from './placeholders.ts';

const IPV4 = /(?<!\d\.?)\d{1,3}(?:\.\d{1,3}){3}(?!\.?\d)/;
/** Requires "::" or at least six groups, so it also matches MAC addresses, but not a time of day. */
const IPV6 =
  /(?<![\w])(?:(?:[\da-f]{1,4}:){5,}[\da-f:]+(?<!:)|(?:[\da-f]{1,4}:){1,5}(?::[\da-f]{1,4}){1,6}|:(?::[\da-f]{1,4}){1,7})(?!\w|\.\d)/;

/** A known name may appear with a domain that the fleet does not know. */
const DOMAIN = /(?:\.[a-z][\w-]*)*/;

/** A URL's path may name a bucket, or hold a token. */
const URL_PARTS =
  /(?<scheme>\b[a-z]{2,10}:\/\/(?:[^\s/@"]*@)?)(?<host>\[[\da-f:.]+\]|[\w.-]*\w)(?<port>:\d+)?(?<path>\/[^\s"'\\]*[^\s"'\\.,;:)])?/;
/** A name with a domain that no field declares, such as a former mail server. Files and systemd's units look the same. */
const OTHER_NAME =
  /(?<![\w./-])(?-i:(?:[a-z\d][a-z\d-]*\.)+[a-z]{2,})(?![\w-]|\.\w)(?<!\.(?:[cm]?js|ts|json|ya?ml|md|txt|log|conf|pem|key|crt|db|gz|xz|tmp|part|pid|lock|sock|age|backup|piece|snap|snapshot|service|scope|slice|socket|timer|target|mount|device|journal))/;

/** The machine's name in a URL, in "host:port" or in "*.domain". A mail address stays whole. */
export function hostNameIn(address: string): string {
  const host = URL_PARTS.exec(address)?.groups?.['host'] ?? address.replace(/^([^:]*):\d+$/, '$1');
  return host.replace(/^\*?\.|^\[|\]$/g, '');
}

/** `names`: names of machines, which no pattern can tell from other words. */
export function addressReplacer(names: readonly string[]): (text: string) => string {
  const wholeIpv4 = new RegExp(`^${IPV4.source}$`);
  const words = names.filter((name) => !wholeIpv4.test(name) && !isWildcardAddress(name));
  const known = wordPattern(words, { after: String.raw`${DOMAIN.source}(?![\w-])` });
  const pattern = new RegExp([URL_PARTS, known, IPV4, IPV6, OTHER_NAME].map(({ source }) => source).join('|'), 'gi');
  const placeholder = placeholders((number) => `address-${number}`);
  return (text) =>
    text.replace(pattern, (found: string, ...[scheme, host = '', port = '', path]: (string | undefined)[]) =>
      scheme === undefined
        ? placeholder(found.toLowerCase())
        : `${scheme}${placeholder(hostNameIn(host).toLowerCase())}${port}${path === undefined ? '' : '/…'}`,
    );
}

/** The machines that an audit entry names. Only the audit log still knows a host that has left the fleet, or a removed `tls-san`. */
export function machineNamesIn({ who, host, address, title, outcome, steps, commands }: AuditEntry): string[] {
  const hosts = [...steps, ...commands].map((part) => part.host);
  const tlsSans = changedTlsSansIn([title, outcome, ...steps.map(({ detail }) => detail)].join('\n'));
  return [who.split('@').at(-1), host, address, ...hosts, ...tlsSans].flatMap((name) => name ?? []);
}
