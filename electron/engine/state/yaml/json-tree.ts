/** Parses JSON into the same tree as YAML, in a tenth of the time and memory that the YAML library needs. */
import { type Node, Pair, Scalar, YAMLMap, YAMLSeq } from 'yaml';
import { MAX_YAML_DEPTH, type YamlOptions } from './yaml-tree.ts';

/** A string ends at the first quote after an even number of backslashes. A loop over its escapes would overflow the stack. */
const TOKEN = /\s*("[^]*?(?<!\\)(?:\\\\)*"|[\w.+-]+|.|$)/y;
/** A text that begins with this many values of JSON is not YAML in flow style. */
const CERTAIN_VALUES = 10_000;

/** null: the text is not a JSON object, but may be YAML. */
export function parseJsonTree(text: string, { maxValues, visited, refuse }: YamlOptions): Node | null {
  let [token, offset, values] = ['', 0, 0];
  const advance = (): string => {
    const taken = token;
    TOKEN.lastIndex = offset + token.length;
    token = TOKEN.exec(text)?.[1] ?? '';
    offset = TOKEN.lastIndex - token.length;
    return taken;
  };
  const skip = (wanted: string): boolean => token === wanted && advance() === wanted;
  const expect = (wanted: string): void => {
    if (!skip(wanted)) throw new SyntaxError();
  };
  const value = (depth: number): Node => {
    const at = offset;
    if (++values > maxValues) refuse(at, { kind: 'tooManyValues' });
    const node = token === '{' || token === '[' ? collection(depth) : scalarOf(advance());
    node.range = [at, offset, offset];
    return node;
  };
  const collection = (depth: number): Node => {
    if (depth > MAX_YAML_DEPTH) refuse(offset, { kind: 'tooDeep' });
    const [node, close] = advance() === '{' ? [new YAMLMap(), '}'] : [new YAMLSeq(), ']'];
    while (!skip(close)) {
      if (node.items.length > 0) expect(',');
      const first = value(depth + 1);
      if (node instanceof YAMLMap) expect(':');
      node.items.push((node instanceof YAMLMap ? new Pair(first, value(depth + 1)) : first) as Pair);
    }
    return node;
  };
  try {
    advance();
    if (token !== '{') return null;
    const root = value(1);
    expect('');
    visited?.(values);
    return root;
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    return values < CERTAIN_VALUES ? null : refuse(offset, { kind: 'syntax', code: 'MISSING_CHAR', message: '' });
  }
}

/** Throws SyntaxError. */
function scalarOf(token: string): Scalar {
  const scalar = new Scalar<unknown>(JSON.parse(token));
  scalar.source = typeof scalar.value === 'string' ? scalar.value : token;
  scalar.type = typeof scalar.value === 'string' ? 'QUOTE_DOUBLE' : 'PLAIN';
  return scalar;
}
