/** Decides what each kind of string shows in a bundle. The same name always gets the same placeholder. */
import type * as z from 'zod';
import { OTHER_CLIENTS_ADDRESS } from '../../../../../cluster-node/shared/contract/clients/traffic.ts';
import { CONSOLE_USER } from '../../../../../cluster-node/shared/contract/clients/console-user.ts';
import type { StringKind } from '../../../../../cluster-node/shared/contract/common/string-kinds.ts';
import type { BundleRequest } from '../../../../contract/incidents/bundle.ts';
import { withoutSecrets } from '../../../state/audit/pure/secrets.ts';
import { addressReplacer, hostNameIn } from './addresses.ts';
import { mapDeclaredStrings, WITHHELD } from '../../../../shared/declared-strings.ts';
import { placeholders, wordPattern } from './placeholders.ts';

export type RedactionOptions = Pick<BundleRequest, 'keyNames' | 'replaceAddresses'>;

/** A value with the schema that declares its strings. */
export interface Declared<Value = unknown> {
  readonly schema: z.ZodType<Value>;
  readonly value: Value;
}

type Redact = <Value>(part: Declared<Value>) => Value;

/** These name no application or machine, and explanations depend on them. */
const FIXED_NAMES = new Set(['', OTHER_CLIENTS_ADDRESS, CONSOLE_USER, 'root']);

/**
 * A sentence may mention what a field declares, so the names in all of `parts` are collected first, and are then
 * replaced in sentences too. `phrases`: further sentences to replace, each with its substitute.
 */
export function createRedactor(
  { keyNames, replaceAddresses }: RedactionOptions,
  parts: readonly Declared[],
  phrases: ReadonlyMap<string, string> = new Map(),
): Redact {
  const found = namesIn(parts);
  const [key, client] = [placeholders((n) => `prefix-${n}/`), placeholders((n) => `client-${n}`)];
  const address = replaceAddresses ? addressReplacer([...found.address].map(hostNameIn)) : (text: string) => text;
  // A client that is named like its cluster stays in sentences, where the word usually means the cluster.
  const clients = wordPattern(replaceAddresses ? [...found.client].filter((one) => !found.name.has(one)) : []);
  // In a sentence, the rest of the key follows its prefix.
  const keys = wordPattern(keyNames ? [] : [...found.key].filter((one) => /[^/]/.test(one)), {
    before: String.raw`(?<![\w/.:-])`,
    after: String.raw`(?:[^\s"\\]*[^\s"\\.,;:)])?`,
  });
  const sentences = wordPattern(phrases.keys());
  const text = (given: string) =>
    address(
      withoutSecrets(given.replace(sentences, (one) => phrases.get(one) ?? WITHHELD)).replace(
        keys,
        (_, prefix: string) => key(prefix),
      ),
    ).replace(clients, client);
  const replacers: Record<StringKind, (given: string) => string> = {
    safe: (given) => given,
    name: (given) => address(withoutSecrets(given)),
    address: (given) => (FIXED_NAMES.has(given) ? given : address(withoutSecrets(given))),
    client: (given) => (replaceAddresses && !FIXED_NAMES.has(given) ? client(given) : given),
    key: (given) => (keyNames || given === '' ? given : key(given)),
    text,
    errorText: (given) => text(given.replace(/"([^"]+)"/g, (_, name: string) => `"${replacers.client(name)}"`)),
    keyText: (given) => (keyNames ? text(given) : WITHHELD),
  };
  // Traffic repeats the same few addresses many thousand times.
  const addresses = new Map<string, string>();
  const replace = (given: string, kind: StringKind) => {
    if (kind !== 'address') return replacers[kind](given);
    if (!addresses.has(given)) addresses.set(given, replacers.address(given));
    return addresses.get(given) ?? WITHHELD;
  };
  return ({ schema, value }) => mapDeclaredStrings(schema, value, replace);
}

function namesIn(parts: readonly Declared[]) {
  const found = {
    name: new Set<string>(),
    address: new Set<string>(),
    client: new Set<string>(),
    key: new Set<string>(),
  };
  const byKind: Partial<Record<StringKind, Set<string>>> = found;
  for (const { schema, value } of parts)
    mapDeclaredStrings(schema, value, (text, kind) => {
      if (!FIXED_NAMES.has(text)) byKind[kind]?.add(text);
      return text;
    });
  return found;
}
