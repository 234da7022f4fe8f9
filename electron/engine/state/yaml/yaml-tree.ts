/** Parses YAML into a tree without aliases. Its depth and size are limited, so readers may recurse. */
import {
  Composer,
  CST,
  type ErrorCode,
  isAlias,
  isMap,
  isScalar,
  isSeq,
  Lexer,
  type Node,
  type Pair,
  Parser,
  visit,
} from 'yaml';

/** Lists and maps within each other. */
export const MAX_YAML_DEPTH = 64;
/** A long word counts as one token for this many characters, and a document as this many tokens. */
const TOKEN_CHARACTERS = 16;
const DOCUMENT_TOKENS = 20;

/** `message` and `name` quote the file. */
export type YamlProblem =
  | { readonly kind: 'syntax'; readonly code: ErrorCode; readonly message: string }
  | { readonly kind: 'unknownAlias'; readonly name: string }
  | { readonly kind: 'secondDocument' | 'tooLong' | 'tooDeep' | 'tooManyValues' };

export interface YamlOptions {
  /** The maximum number of values after aliases are expanded. A few lines of aliases can expand to billions of values. */
  readonly maxValues: number;
  /** The maximum number of words, symbols and spaces. The library needs up to 500 bytes for each. */
  readonly maxTokens: number;
  /** Gets the number of tokens, and then that of values, for a limit on several files together. */
  readonly visited?: (values: number) => void;
  /** `offset`: a position in the text. */
  readonly refuse: (offset: number, problem: YamlProblem) => never;
}

type Entry = Pair<Node | null, Node | null>;

/** null: there is no content. Empty documents, such as the one after a final "---", are ignored. */
export function parseYamlTree(text: string, options: YamlOptions): Node | null {
  const { refuse } = options;
  // The readers find repeated keys. The library would compare each key with all before it, also for `!!omap`.
  const composer = new Composer({ uniqueKeys: false, resolveKnownTags: false });
  // It would also collect a stack trace for each further problem. Its handler is not part of its typed interface.
  const onError = (at: number | number[] | { offset: number }, code: ErrorCode, message: string, isWarning = false) => {
    const offset = typeof at === 'number' ? at : 'offset' in at ? at.offset : (at[0] ?? 0);
    if (!isWarning) first ??= { offset, problem: { kind: 'syntax', code, message } };
  };
  let first: { offset: number; problem: YamlProblem } | undefined;
  let root: Node | null = null;
  Object.assign(composer, { onError });
  for (const { contents, range, errors } of composer.compose(tokensOf(text, options), true, text.length)) {
    for (const { pos, code, message } of errors) onError(pos, code, message);
    if (first) refuse(first.offset, first.problem);
    if (!contents || (isScalar(contents) && !contents.source)) continue;
    if (root) refuse(range[0], { kind: 'secondDocument' });
    root = contents;
  }
  return root && withoutAliases(root, options);
}

/** Stops the library before it runs out of stack or memory, and at the first token that it cannot place. */
function* tokensOf(text: string, { maxTokens, visited, refuse }: YamlOptions) {
  const parser = new Parser();
  let tokens = 0;
  for (const lexeme of new Lexer().lex(text)) {
    if (lexeme !== CST.SCALAR)
      tokens += Math.max(lexeme === '---' ? DOCUMENT_TOKENS : 1, lexeme.length / TOKEN_CHARACTERS);
    if (tokens > maxTokens) refuse(parser.offset, { kind: 'tooLong' });
    for (const token of parser.next(lexeme)) {
      yield token;
      if (token.type === 'error') return;
    }
    if (parser.stack.length > 2 * MAX_YAML_DEPTH) refuse(parser.offset, { kind: 'tooDeep' });
  }
  visited?.(tokens);
  yield* parser.end();
}

function withoutAliases(root: Node | null, { maxValues, visited, refuse }: YamlOptions): Node | null {
  const fail = (node: Node, problem: YamlProblem) => refuse(node.range?.[0] ?? 0, problem);
  const anchors = new Map<string, Node>();
  const targets = new Map<Node | null, Node>();
  visit(root, {
    Node(_, node) {
      if (isAlias(node))
        targets.set(node, anchors.get(node.source) ?? fail(node, { kind: 'unknownAlias', name: node.source }));
      else if (node.anchor) anchors.set(node.anchor, node);
    },
  });
  let values = 0;
  const expand = (given: Node | null, depth: number): Node | null => {
    const node = targets.get(given) ?? given;
    if (node === null) return null;
    if (++values > maxValues) fail(node, { kind: 'tooManyValues' });
    if (depth > MAX_YAML_DEPTH && !isScalar(node)) fail(node, { kind: 'tooDeep' });
    if (isSeq<Node | null>(node)) node.items = node.items.map((item) => expand(item, depth + 1));
    if (isMap<Node | null, Node | null>(node)) {
      for (const pair of node.items)
        [pair.key, pair.value] = [expand(pair.key, depth + 1), expand(pair.value, depth + 1)];
      node.items = merged(node.items);
    }
    return node;
  };
  const tree = expand(root, 1);
  visited?.(values);
  return tree;
}

/** `<<: *other` adds the entries of one map or several. The first entry of a name counts, and a map's own come first. */
function merged(entries: Entry[]): Entry[] {
  const nameOf = ({ key }: Entry) => (isScalar(key) ? key.source : key);
  const merge = entries.find((entry) => nameOf(entry) === '<<');
  const given = merge?.value;
  const others: unknown[] = isSeq(given) ? given.items : [given];
  if (others.some((other) => !isMap(other))) return entries;
  const added = others.flatMap((other): Entry[] => (isMap<Node | null, Node | null>(other) ? other.items : []));
  const firsts = [...Map.groupBy([...entries, ...added], nameOf).values()].flatMap((same) => same.slice(0, 1));
  // A map's own repeated keys stay, so that its reader can refuse them.
  return [...new Set([...entries, ...firsts])].filter((entry) => entry !== merge);
}
