/**
 * Declares what a string field holds, which decides how a bundle shows it. A string without a declaration, such as a
 * plain `z.string()`, is withheld from every bundle.
 */
import * as z from 'zod';

export type StringKind =
  /** An id, a version, a digest or a word from a fixed list. It is shown as it is. */
  | 'safe'
  /** The name of a cluster, node or program, or a file's path. It may contain a machine's name. */
  | 'name'
  /** A host name, an IP address, a URL or a mail address. */
  | 'address'
  /** The name of a client's certificate, a user or an operator. */
  | 'client'
  /** A key, or a part of one. */
  | 'key'
  /** Sentences that may mention names, addresses and clients. */
  | 'text'
  /** An error as it was seen. Like `text`, but any name in double quotes counts as a client's. */
  | 'errorText'
  /** Sentences about keys. */
  | 'keyText';

const kinds = z.registry<{ readonly kind: StringKind }>();

/** A schema that is derived from the result, as with `max` or `regex`, has the same kind. */
export function stringOf(kind: StringKind): z.ZodString {
  return z.string().register(kinds, { kind });
}

/** For a schema that `stringOf` cannot begin, such as a union of formats. */
export function withStringKind<Schema extends z.ZodType>(kind: StringKind, schema: Schema): Schema {
  kinds.add(schema, { kind });
  return schema;
}

export function stringKindOf(schema: z.core.$ZodType): StringKind | undefined {
  return kinds.get(schema)?.kind;
}
