/** Reads the JSON of the gateway's requests. */

/** The requests of one body are handled in one turn of the event loop. */
const MAX_OBJECTS = 1024;

/** Keeps all digits of 64-bit numbers, such as a lease's id. Its error does not quote the text, which may hold a password. */
export function parseJson(text: string): unknown {
  try {
    // A reviver makes parsing several times slower.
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
export function splitObjects(text: string): string[] {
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
    if (objects.length > MAX_OBJECTS) throw new RangeError(`a body holds at most ${MAX_OBJECTS} requests`);
  }
  return start < text.length ? [...objects, text.slice(start)] : objects;
}

function closingQuote(text: string, opening: number): number {
  let at = opening + 1;
  while (at < text.length && text[at] !== '"') at += text[at] === '\\' ? 2 : 1;
  return at;
}

/** Fields whose names in the protocol files are no small letters. */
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

const BYTES = new Set(['key', 'range_end', 'value']);
const BASE64 = /^[A-Za-z0-9+/_-]*={0,2}$/;
const FLAGS = new Set([
  'serializable',
  'keys_only',
  'count_only',
  'prev_kv',
  'ignore_value',
  'ignore_lease',
  'physical',
  'progress_notify',
  'fragment',
  'keys',
  'linearizable',
  'no_password',
]);

/** What the codecs would take for something else than was meant. */
function flawOf(name: string, value: unknown): string | null {
  if (value === null) return null;
  if (FLAGS.has(name) && typeof value !== 'boolean') return `"${name}" must be true or false`;
  if (!BYTES.has(name)) return null;
  const isBase64 = typeof value === 'string' && BASE64.test(value) && value.replaceAll('=', '').length % 4 !== 1;
  return isBase64 ? null : `"${name}" must be base64 in a string`;
}

/** Clients may write "rangeEnd" for "range_end". Throws an error that names the field that cannot be read. */
export function namedAsInProtocol(json: unknown): unknown {
  if (Array.isArray(json)) return json.map(namedAsInProtocol);
  if (typeof json !== 'object' || json === null) return json;
  return Object.fromEntries(
    Object.entries(json).map(([given, value]) => {
      const name = AS_THEY_ARE.has(given) ? given : given.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
      const flaw = flawOf(name, value);
      if (flaw !== null) throw new TypeError(flaw);
      return [name, namedAsInProtocol(value)];
    }),
  );
}
