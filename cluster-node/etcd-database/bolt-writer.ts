/**
 * Writes a bbolt file (formats/bolt-format.ts) as a stream. The first pages name the last ones, so the entries are read
 * twice: once to count the pages, and once to fill them. Only the first key of each leaf stays in memory.
 */
import {
  BOLT_MAGIC,
  BOLT_VERSION,
  type BoltEntry,
  BUCKET_BYTES,
  ELEMENT_BYTES,
  IS_BUCKET,
  metaAt,
  metaChecksum,
  PAGE_HEADER_BYTES,
  pageAt,
  pageKind,
} from '../formats/bolt-format.ts';

const PAGE_BYTES = 4096;
const FREE_LIST_PAGE = 2;
/** This many of etcd's revision keys fit into one page. */
const MAX_CHILDREN = 120;
/** Pages that are counted or filled in one step. */
const PAGES_AT_ONCE = 16;
const NOTHING = new Uint8Array(0);

/** The entries of each bucket by key ascending. They must be the same each time they are iterated. */
export type Buckets = Readonly<Record<string, Iterable<BoltEntry>>>;

interface Child {
  readonly key: Uint8Array;
  readonly id: number;
}

/** A node of a tree, which covers one page or more. */
interface TreeNode {
  readonly id: number;
  readonly pages: number;
  readonly elements: readonly (BoltEntry | Child)[];
  readonly kind: number;
  readonly flags: number;
}

/** The file in pieces. Each takes little work, and those of the first pass are empty. */
export function* writeBolt(buckets: Buckets): Generator<Uint8Array, void, void> {
  let root = { id: 0, pages: 0 };
  for (const batch of inBatches(new Layout().nodes(buckets))) {
    root = batch.at(-1) ?? root;
    yield NOTHING;
  }
  yield Buffer.concat([metaPage(0, root), metaPage(1, root), emptyPage(FREE_LIST_PAGE, pageKind.freeList)]);
  for (const batch of inBatches(new Layout().nodes(buckets))) yield Buffer.concat(batch.map(encodeNode));
}

/** Distributes entries over pages. */
class Layout {
  #nextId = FREE_LIST_PAGE + 1;

  /** In the order of their pages; the root comes last. */
  *nodes(buckets: Buckets): Generator<TreeNode, void, void> {
    const roots: BoltEntry[] = [];
    for (const name of Object.keys(buckets).sort()) {
      const value = Buffer.alloc(BUCKET_BYTES);
      value.writeBigUInt64LE(BigInt(yield* this.#tree(buckets[name] ?? [])));
      roots.push({ key: Buffer.from(name), value });
    }
    yield { ...this.#node(pageKind.leaf, roots), flags: IS_BUCKET };
  }

  /** Returns the page of the tree's root. */
  *#tree(entries: Iterable<BoltEntry>): Generator<TreeNode, number, void> {
    let level = yield* this.#level(pageKind.leaf, leavesOf(entries));
    while (level.length > 1) level = yield* this.#level(pageKind.branch, branchesOf(level));
    return (level[0] as Child).id;
  }

  *#level(kind: number, groups: Iterable<TreeNode['elements']>): Generator<TreeNode, Child[], void> {
    const level: Child[] = [];
    for (const elements of groups) {
      const node = this.#node(kind, elements);
      level.push({ key: new Uint8Array(elements[0]?.key ?? NOTHING), id: node.id });
      yield node;
    }
    return level;
  }

  #node(kind: number, elements: TreeNode['elements']): TreeNode {
    const id = this.#nextId;
    const pages = Math.ceil(elements.reduce((sum, one) => sum + bytesOf(one), PAGE_HEADER_BYTES) / PAGE_BYTES);
    this.#nextId += pages;
    return { id, pages, elements, kind, flags: 0 };
  }
}

/** An empty bucket has one empty leaf. */
function* leavesOf(entries: Iterable<BoltEntry>): Generator<BoltEntry[], void, void> {
  let leaf: BoltEntry[] = [];
  let bytes = PAGE_HEADER_BYTES;
  for (const entry of entries) {
    if (leaf.length >= 2 && bytes + bytesOf(entry) > Math.ceil(bytes / PAGE_BYTES) * PAGE_BYTES) {
      yield leaf;
      leaf = [];
      bytes = PAGE_HEADER_BYTES;
    }
    leaf.push(entry);
    bytes += bytesOf(entry);
  }
  yield leaf;
}

/** Equal shares, because bbolt panics when it deletes below a branch that has only one child. */
function branchesOf(children: readonly Child[]): Child[][] {
  const count = Math.ceil(children.length / MAX_CHILDREN);
  const startOf = (branch: number) => Math.floor((branch * children.length) / count);
  return Array.from({ length: count }, (_, branch) => children.slice(startOf(branch), startOf(branch + 1)));
}

function* inBatches(nodes: Iterable<TreeNode>): Generator<TreeNode[], void, void> {
  const batch: TreeNode[] = [];
  for (const node of nodes) {
    batch.push(node);
    if (node.id + node.pages - (batch[0] ?? node).id >= PAGES_AT_ONCE) yield batch.splice(0);
  }
  yield batch;
}

function bytesOf(element: BoltEntry | Child): number {
  return ELEMENT_BYTES + element.key.length + ('value' in element ? element.value.length : 0);
}

function encodeNode({ id, pages, elements, kind, flags }: TreeNode): Buffer {
  const page = emptyPage(id, kind, pages);
  page.writeUInt16LE(elements.length, pageAt.count);
  let at = PAGE_HEADER_BYTES;
  let keyAt = at + elements.length * ELEMENT_BYTES;
  for (const element of elements) {
    const { key } = element;
    page.set(key, keyAt);
    if ('value' in element) page.set(element.value, keyAt + key.length);
    const fields =
      'value' in element
        ? [flags, keyAt - at, key.length, element.value.length]
        : [keyAt - at, key.length, element.id, 0];
    for (const field of fields) at = page.writeUInt32LE(field, at);
    keyAt += bytesOf(element) - ELEMENT_BYTES;
  }
  return page;
}

function metaPage(id: number, root: Pick<TreeNode, 'id' | 'pages'>): Buffer {
  const page = emptyPage(id, pageKind.meta);
  page.writeUInt32LE(BOLT_MAGIC, metaAt.magic);
  page.writeUInt32LE(BOLT_VERSION, metaAt.version);
  page.writeUInt32LE(PAGE_BYTES, metaAt.pageBytes);
  page.writeBigUInt64LE(BigInt(root.id), metaAt.root);
  page.writeBigUInt64LE(BigInt(FREE_LIST_PAGE), metaAt.freeList);
  page.writeBigUInt64LE(BigInt(root.id + root.pages), metaAt.pages);
  page.writeBigUInt64LE(BigInt(id), metaAt.transaction);
  page.writeBigUInt64LE(metaChecksum(page), metaAt.checksum);
  return page;
}

function emptyPage(id: number, kind: number, pages = 1): Buffer {
  const page = Buffer.alloc(pages * PAGE_BYTES);
  page.writeBigUInt64LE(BigInt(id));
  page.writeUInt16LE(kind, pageAt.kind);
  page.writeUInt32LE(pages - 1, pageAt.overflow);
  return page;
}
