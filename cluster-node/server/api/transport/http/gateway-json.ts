/** Reads the JSON of the gateway's requests. */
import { etcdErrors } from '../../../../kv/errors.ts';

/** Maximum number of requests in one body. All of them are handled in a single iteration of the event loop. */
export const MAX_JSON_OBJECTS_PER_BODY = 1024;
/** The maximum depth of arrays and objects. Each of etcd's 128 levels of transactions takes three. */
const MAX_JSON_NESTING = 400;

/** Keeps all digits of 64-bit numbers, such as a lease's id. Its error does not quote the text, which may hold a password. */
export function parseGatewayJson(text: string): unknown {
  try {
    // Use a reviver only if the text has a long number, because it makes parsing several times slower.
    if (!/:\s*-?\d{16}/.test(text)) return JSON.parse(text);
    return JSON.parse(text, (_, value: unknown, context?: { source?: string }) =>
      Number.isInteger(value) && !Number.isSafeInteger(value) ? context?.source : value,
    );
  } catch (cause) {
    const [where = ''] = / at position \d+/.exec(String(cause)) ?? [];
    throw new SyntaxError(`the body is not valid JSON${where}`, { cause });
  }
}

/** Cuts a text after each outermost object. Throws RangeError if there are too many. */
export function splitJsonObjects(text: string): string[] {
  const objects: string[] = [];
  let start = 0;
  let depth = 0;
  for (let at = 0; at < text.length; at++) {
    if (text[at] === '"') at = closingQuote(text, at);
    else if (text[at] === '{') depth++;
    else if (text[at] === '}' && --depth === 0) {
      objects.push(text.slice(start, at + 1));
      start = at + 1;
    }
    if (objects.length > MAX_JSON_OBJECTS_PER_BODY)
      throw new RangeError(`a body holds at most ${MAX_JSON_OBJECTS_PER_BODY} requests`);
  }
  return start < text.length ? [...objects, text.slice(start)] : objects;
}

function closingQuote(text: string, opening: number): number {
  let at = opening + 1;
  while (at < text.length && text[at] !== '"') at += text[at] === '\\' ? 2 : 1;
  return at;
}

/** Fields whose names in the protocol files are not lower case. */
const AS_THEY_ARE = new Set([
  'ID',
  'TTL',
  'memberID',
  'targetID',
  'peerURLs',
  'isLearner',
  'permType',
  'hashedPassword',
]);

/**
 * As strict as etcd 3.5, so that most text which somebody forgot to encode is refused. Line breaks are allowed, because
 * the program `base64` writes them.
 */
const BASE64 = /^[A-Za-z0-9+/\r\n]*(=[\r\n]*){0,2}$/;

const isText = (value: unknown) => typeof value === 'string';

export const isObject = (value: unknown): value is object =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/**
 * Strict type checks, because the codecs coerce invalid input: "" becomes lease 0, and a comparison outside a list is
 * dropped.
 */
const kinds = {
  'base64 in a string': (value) => isText(value) && BASE64.test(value) && value.replace(/[\r\n]/g, '').length % 4 === 0,
  'true or false': (value) => typeof value === 'boolean',
  'a whole number': (value) => Number.isInteger(value) || (isText(value) && /^-?\d+$/.test(value)),
  'a string': isText,
  'an object': isObject,
  'a list': Array.isArray,
  'a list of objects': (value) => Array.isArray(value) && value.every(isObject),
} satisfies Record<string, (value: unknown) => boolean>;
type Kind = keyof typeof kinds;

/** The fields of all requests, except enums, which the codecs check. */
const fieldsOf: Readonly<Record<Kind, string>> = {
  'base64 in a string': 'key range_end value',
  'true or false': `serializable keys_only count_only prev_kv ignore_value ignore_lease physical progress_notify fragment keys
    linearizable no_password isLearner`,
  'a whole number': `ID TTL memberID targetID lease limit rev revision version create_revision mod_revision start_revision watch_id
    min_create_revision max_create_revision min_mod_revision max_mod_revision`,
  'a string': 'name user role password hashedPassword',
  'an object': `request_range request_put request_delete_range request_txn create_request cancel_request progress_request leader perm
    options`,
  'a list': 'filters peerURLs',
  'a list of objects': 'compare success failure',
};

export type ProtoFieldKinds = ReadonlyMap<string, Kind>;

/** What each field must be in the requests of a gRPC call. */
export function requestFieldsOf(rpc: string): ProtoFieldKinds {
  const fields = new Map<string, Kind>();
  for (const kind of Object.keys(kinds) as Kind[])
    for (const name of fieldsOf[kind].split(/\s+/)) fields.set(name, kind);
  if (/Lock\/|Election\//.test(rpc)) fields.set('name', 'base64 in a string');
  if (rpc.endsWith('/Downgrade')) fields.set('version', 'a string');
  return fields;
}

/** Clients may write "rangeEnd" for "range_end". Throws an error that names the field that cannot be read. */
export function toProtoFieldNames(json: unknown, fields: ProtoFieldKinds, depth = 0): unknown {
  if (depth > MAX_JSON_NESTING)
    throw new RangeError(`${etcdErrors.txnTooDeep.message}, and lists and objects ${MAX_JSON_NESTING}`);
  if (Array.isArray(json)) return json.map((one) => toProtoFieldNames(one, fields, depth + 1));
  if (!isObject(json)) return json;
  return Object.fromEntries(
    Object.entries(json).map(([given, value]) => {
      const name = AS_THEY_ARE.has(given) ? given : given.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
      const kind = fields.get(name);
      if (kind === undefined || value == null) return [name, value];
      if (!kinds[kind](value)) throw new TypeError(`"${name}" must be ${kind}`);
      return [name, toProtoFieldNames(value, fields, depth + 1)];
    }),
  );
}
