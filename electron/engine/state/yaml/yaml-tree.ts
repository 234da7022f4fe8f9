/** Parses YAML into a tree without aliases. Its depth and size are limited, so readers may recurse. */
import {
  Composer,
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

/** `message` and `name` quote the file. */
export type YamlProblem =
  | { readonly kind: 'syntax'; readonly code: ErrorCode; readonly message: string }
  | { readonly kind: 'unknownAlias'; readonly name: string }
  | { readonly kind: 'secondDocument' | 'tooDeep' | 'tooManyValues' };

export interface YamlOptions {
  /** The maximum number of values after aliases are expanded. A few lines of aliases can expand to billions of values. */
  readonly maxValues: number;
  /** Refuses a key that a map has twice. For that, the library compares each key with all before it. */
  readonly uniqueKeys: boolean;
  /** Gets the number of values, for a limit on several files together. */
  readonly visited?: (values: number) => void;
  /** `offset`: a position in the text. */
  readonly refuse: (offset: number, problem: YamlProblem) => never;
}

type Entry = Pair<Node | null, Node | null>;

/** null: there is no content. Empty documents, such as the one after a final "---", are ignored. */
export function parseYamlTree(text: string, options: YamlOptions): Node | null {
  const { uniqueKeys, refuse } = options;
  const documents = [...new Composer({ uniqueKeys }).compose(tokensOf(text, options), true, text.length)];
  const [error] = documents.flatMap(({ errors }) => errors);
  if (error) refuse(error.pos[0], { kind: 'syntax', code: error.code, message: error.message });
  const [first, second] = documents.filter(({ contents }) => contents && !(isScalar(contents) && !contents.source));
  if (second) refuse(second.range[0], { kind: 'secondDocument' });
  return first ? withoutAliases(first.contents, options) : null;
}

/** The library recurses, so it is stopped before it runs out of stack. */
function* tokensOf(text: string, { refuse }: YamlOptions) {
  const parser = new Parser();
  for (const lexeme of new Lexer().lex(text)) {
    yield* parser.next(lexeme);
    if (parser.stack.length > 2 * MAX_YAML_DEPTH) refuse(parser.offset, { kind: 'tooDeep' });
  }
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
  const all = [...entries.filter((entry) => entry !== merge), ...added];
  return [...Map.groupBy(all, nameOf).values()].flatMap((same) => same.slice(0, 1));
}
