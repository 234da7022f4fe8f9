/** When a revision was made, and by whom. */
import * as z from 'zod';
import { tryParseJson } from '../common/parse-json.ts';
import { clientName, clientSchema, isConsoleClient } from './client-calls.ts';
import { stringOf } from '../common/string-kinds.ts';

/** A console names its operator and the reason of a change in these headers, percent-encoded. Other clients cannot. */
export const OPERATOR_HEADER = 'synod-operator';
export const CHANGE_REASON_HEADER = 'synod-why';
export const MAX_OPERATOR_NAME_LENGTH = 128;
export const MAX_CHANGE_REASON_LENGTH = 500;

/** The texts are the client's: print them as text. */
export const revisionAuthorSchema = z.discriminatedUnion('kind', [
  clientSchema.extend({ kind: z.literal('client') }),
  /** `operator` null: the console has not named one. `address` empty: it came through SSH. */
  z.object({
    kind: z.literal('console'),
    address: stringOf('address'),
    operator: stringOf('client').nullable(),
    why: stringOf('keyText').nullable(),
  }),
  /** A lease has expired. `lease` is written as etcdctl writes it; null: the keys that had it are compacted. */
  z.object({ kind: z.literal('expiry'), lease: stringOf('safe').nullable() }),
]);
export type RevisionAuthor = z.infer<typeof revisionAuthorSchema>;

export const revisionStampSchema = z.object({ atUnixMs: z.number(), author: revisionAuthorSchema });
export type RevisionStamp = z.infer<typeof revisionStampSchema>;

/** Who has called a node. */
type Sender = z.infer<typeof clientSchema> & { operator?: string | undefined; why?: string | undefined };

/** An author as commands and snapshots hold it, in ASCII. The state machine does not read it. */
export type EncodedAuthor = string;
/** The node itself, which changes keys only when their lease expires. */
export const LEASE_EXPIRY_AUTHOR: EncodedAuthor = '[]';

const name = z.string().nullable();
const senderTextSchema = z.tuple([z.string(), name, name, name.optional(), name.optional()]);

export function encodeAuthor({ address, certificate, user, operator, why }: Sender): EncodedAuthor {
  const named = operator === undefined && why === undefined ? [] : [operator ?? null, why ?? null];
  const escaped = (character: string) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
  return JSON.stringify([address, certificate, user, ...named]).replace(/[^ -~]/g, escaped);
}

/** null: the text names no author. The caller adds the lease of an expiry. */
export function parseAuthor(text: EncodedAuthor): RevisionAuthor | null {
  if (text === LEASE_EXPIRY_AUTHOR) return { kind: 'expiry', lease: null };
  const sender = tryParseJson(senderTextSchema, text);
  if (sender === null) return null;
  const [address, certificate, user, operator = null, why = null] = sender;
  const client = { address, certificate, user };
  return isConsoleClient(client) ? { kind: 'console', address, operator, why } : { kind: 'client', ...client };
}

/** "api as ann at 10.0.0.7", "ann@laptop in a console at 10.0.0.9", "expiry of lease 694d9a1f3c5e7b00" */
export function authorName(author: RevisionAuthor): string {
  switch (author.kind) {
    case 'client':
      return clientName(author);
    case 'console': {
      const place = author.address === '' ? 'over SSH' : `at ${author.address}`;
      return `${author.operator === null ? '' : `${author.operator} in `}a console ${place}`;
    }
    case 'expiry':
      return author.lease === null ? 'expiry of a lease' : `expiry of lease ${author.lease}`;
  }
}

/** Whether `name` is exactly the author's user, certificate, address or operator, or its name as a list shows it. */
export function isAuthorNamed(author: RevisionAuthor, name: string): boolean {
  if (name === authorName(author)) return true;
  switch (author.kind) {
    case 'client':
      return [author.user, author.certificate, author.address].includes(name);
    case 'console':
      return [author.operator, author.address].includes(name);
    case 'expiry':
      return name === 'expiry';
  }
}
