/** Reads mail addresses as mail programs copy them. */

const QUOTED = /"(?:[^"\\]|\\.)*"\s*(?=<)/g;
/** Outlook writes "Doe, Jane <jane@example.org>" without quotes. */
const SURNAME = /(?<=^|[,;\n])\s*\p{Lu}[^,;<>@.\n]*,(?=[^,;<>@]+<)/gu;

/** Without names and repetitions. A part that is no address stays as it is, for the caller to refuse. */
export function mailAddressesIn(text: string): string[] {
  const parts = text
    .replaceAll(QUOTED, '')
    .replaceAll(SURNAME, '')
    .split(/[,;\n]/);
  const addresses = parts.map((part) => {
    const [, name = '', address = part] = /^([^<>]*)<([^<>]+)>\s*$/.exec(part) ?? [];
    const lacksSeparator = name.replace(address, '').includes('@');
    return (lacksSeparator ? part : address).trim().replace(/^mailto:/i, '');
  });
  return [...new Set(addresses.filter((address) => address !== ''))];
}
