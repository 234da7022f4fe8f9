/** Replaces addresses in texts by "address-1", "address-2" and so on. The same address always gets the same name. */
import type { AuditEntry } from '../../../../contract/state/audit.ts';

const IPV4 = /(?<!\d\.?)\d{1,3}(?:\.\d{1,3}){3}(?!\.?\d)/;
/** Requires "::" or at least six groups, so it also matches MAC addresses, but not a time of day. */
const IPV6 =
  /(?<![\w])(?:(?:[\da-f]{1,4}:){5,}[\da-f:]+(?<!:)|(?:[\da-f]{1,4}:){1,5}(?::[\da-f]{1,4}){1,6}|:(?::[\da-f]{1,4}){1,7})(?!\w|\.\d)/;

/** A known name may appear with a domain that the fleet does not know. */
const DOMAIN = /(?:\.[a-z][\w-]*)*/;

/** `names`: names of machines, which no pattern can tell from other words. */
export function addressReplacer(names: readonly string[]): (text: string) => string {
  const words = [...new Set(names)]
    .filter((name) => name !== '')
    .toSorted((a, b) => b.length - a.length)
    .map((name) => String.raw`(?<![\w-])${name.replaceAll(/[^\w-]/g, '\\$&')}${DOMAIN.source}(?![\w-])`);
  const pattern = new RegExp([...words, IPV4.source, IPV6.source].join('|'), 'gi');
  const given = new Map<string, string>();
  return (text) =>
    text.replace(pattern, (found) => {
      const name = given.get(found.toLowerCase()) ?? `address-${given.size + 1}`;
      given.set(found.toLowerCase(), name);
      return name;
    });
}

/** The machines that an audit entry names. Only the audit log still knows a host that has left the fleet. */
export function machineNamesIn({ who, host, address, steps, commands }: AuditEntry): string[] {
  const hosts = [...steps, ...commands].map((part) => part.host);
  return [who.split('@').at(-1), host, address, ...hosts].flatMap((name) => name ?? []);
}
