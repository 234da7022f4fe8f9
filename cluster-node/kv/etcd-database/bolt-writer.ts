/**
 * Writes a bbolt file (formats/bolt-format.ts) as a stream. The first pages refer to the last pages, so the entries are
 * read twice: once to count the pages, and once to fill them. Only the first key of each leaf stays in memory.
 */
import {
  BOLT_MAGIC,
  BOLT_VERSION,
  BOLT_BUCKET_BYTES,
  BOLT_ELEMENT_BYTES,
  BOLT_BUCKET_FLAG,
  boltMetaOffsets,
  boltMetaChecksum,
  BOLT_PAGE_HEADER_BYTES,
  boltPageOffsets,
  boltPageKinds,
} from '../../shared/formats/bolt-format.ts';

const PAGE_BYTES = 4096;
const FREE_LIST_PAGE = 2;
/** This many of etcd's revision keys fit into one page. */
const MAX_CHILDREN = 120;
/** Pages that are counted or filled in one step. */
const PAGES_AT_ONCE = 32;
/** A leaf grows by another page if ending it would leave more than this share unused. */
const MAX_UNUSED = 1 / 8;
const NOTHING = new Uint8Array(0);

/** Bytes that are made only when their page is filled. */
export interface LazyBytes {
  readonly length: number;
  writeTo(page: Buffer, at: number): void;
}

export interface BoltBucketEntry {
  readonly key: Uint8Array | LazyBytes;
  readonly value: Uint8Array | LazyBytes;
}

/** The entries of each bucket by key ascending. They must be the same each time they are iterated. */
export type BoltBuckets = Readonly<Record<string, Iterable<BoltBucketEntry>>>;

interface Child {
  readonly key: BoltBucketEntry['key'];
  readonly id: number;
}

/** A node of a tree, which covers one page or more. */
interface TreeNode {
  readonly id: number;
  readonly pages: number;
  readonly elements: readonly (BoltBucketEntry | Child)[];
  readonly kind: number;
  readonly flags: number;
}

/** Yields the file in cheap chunks, each valid until the next is requested. The first pass yields empty chunks. */
export function* writeBoltFile(buckets: BoltBuckets): Generator<Uint8Array, void, void> {
  let root = { id: 0, pages: 0 };
  for (const batch of inBatches(new Layout().nodes(buckets))) {
    root = batch.at(-1) ?? root;
    yield NOTHING;
  }
  yield Buffer.concat([metaPage(0, root), metaPage(1, root), emptyPage(FREE_LIST_PAGE, boltPageKinds.freeList)]);
  let memory = Buffer.alloc(0);
  for (const batch of inBatches(new Layout().nodes(buckets))) {
    const bytes = batch.reduce((sum, { pages }) => sum + pages, 0) * PAGE_BYTES;
    if (bytes > memory.length) memory = Buffer.alloc(2 * bytes);
    let at = 0;
    for (const node of batch) encodeNode(node, memory.subarray(at, (at += node.pages * PAGE_BYTES)));
    yield memory.subarray(0, bytes);
  }
}

/** The length of the whole file, given its first chunk. */
export function boltFileBytes(start: Uint8Array): number {
  return Number(new DataView(start.buffer, start.byteOffset).getBigUint64(boltMetaOffsets.pages, true)) * PAGE_BYTES;
}

/** Distributes entries over pages. */
class Layout {
  #nextId = FREE_LIST_PAGE + 1;

  /** Yields the tree nodes in page order; the root comes last. */
  *nodes(buckets: BoltBuckets): Generator<TreeNode, void, void> {
    const roots: BoltBucketEntry[] = [];
    for (const name of Object.keys(buckets).sort()) {
      const value = Buffer.alloc(BOLT_BUCKET_BYTES);
      value.writeBigUInt64LE(BigInt(yield* this.#tree(buckets[name] ?? [])));
      roots.push({ key: Buffer.from(name), value });
    }
    yield { ...this.#node(boltPageKinds.leaf, roots), flags: BOLT_BUCKET_FLAG };
  }

  /** Returns the page of the tree's root. */
  *#tree(entries: Iterable<BoltBucketEntry>): Generator<TreeNode, number, void> {
    let level = yield* this.#level(boltPageKinds.leaf, leavesOf(entries));
    while (level.length > 1) level = yield* this.#level(boltPageKinds.branch, branchesOf(level));
    return (level[0] as Child).id;
  }

  *#level(kind: number, groups: Iterable<TreeNode['elements']>): Generator<TreeNode, Child[], void> {
    const level: Child[] = [];
    for (const elements of groups) {
      const node = this.#node(kind, elements);
      level.push({ key: elements[0]?.key ?? NOTHING, id: node.id });
      yield node;
    }
    return level;
  }

  #node(kind: number, elements: TreeNode['elements']): TreeNode {
    const id = this.#nextId;
    const pages = Math.ceil(elements.reduce((sum, one) => sum + bytesOf(one), BOLT_PAGE_HEADER_BYTES) / PAGE_BYTES);
    this.#nextId += pages;
    return { id, pages, elements, kind, flags: 0 };
  }
}

/** An empty bucket has one empty leaf. */
function* leavesOf(entries: Iterable<BoltBucketEntry>): Generator<BoltBucketEntry[], void, void> {
  let leaf: BoltBucketEntry[] = [];
  let bytes = BOLT_PAGE_HEADER_BYTES;
  for (const entry of entries) {
    const unused = Math.ceil(bytes / PAGE_BYTES) * PAGE_BYTES - bytes;
    if (leaf.length >= 2 && bytesOf(entry) > unused && unused <= bytes * MAX_UNUSED) {
      yield leaf;
      leaf = [];
      bytes = BOLT_PAGE_HEADER_BYTES;
    }
    leaf.push(entry);
    bytes += bytesOf(entry);
  }
  yield leaf;
}

/** Splits the children evenly, because bbolt panics when it deletes below a branch that has only one child. */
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

function bytesOf(element: BoltBucketEntry | Child): number {
  return BOLT_ELEMENT_BYTES + element.key.length + ('value' in element ? element.value.length : 0);
}

/** Overwrites all of `page`. */
function encodeNode(node: TreeNode, page: Buffer): void {
  const { elements, flags } = node;
  writePageHeader(node, page);
  let at = BOLT_PAGE_HEADER_BYTES;
  let keyAt = at + elements.length * BOLT_ELEMENT_BYTES;
  for (const element of elements) {
    const { key } = element;
    writeBytes(key, page, keyAt);
    if ('value' in element) writeBytes(element.value, page, keyAt + key.length);
    const fields =
      'value' in element
        ? [flags, keyAt - at, key.length, element.value.length]
        : [keyAt - at, key.length, element.id, 0];
    for (const field of fields) at = page.writeUInt32LE(field, at);
    keyAt += bytesOf(element) - BOLT_ELEMENT_BYTES;
  }
  page.fill(0, keyAt);
}

function writeBytes(bytes: Uint8Array | LazyBytes, page: Buffer, at: number): void {
  if (bytes instanceof Uint8Array) page.set(bytes, at);
  else bytes.writeTo(page, at);
}

function metaPage(id: number, root: Pick<TreeNode, 'id' | 'pages'>): Buffer {
  const page = emptyPage(id, boltPageKinds.meta);
  page.writeUInt32LE(BOLT_MAGIC, boltMetaOffsets.magic);
  page.writeUInt32LE(BOLT_VERSION, boltMetaOffsets.version);
  page.writeUInt32LE(PAGE_BYTES, boltMetaOffsets.pageBytes);
  page.writeBigUInt64LE(BigInt(root.id), boltMetaOffsets.root);
  page.writeBigUInt64LE(BigInt(FREE_LIST_PAGE), boltMetaOffsets.freeList);
  page.writeBigUInt64LE(BigInt(root.id + root.pages), boltMetaOffsets.pages);
  page.writeBigUInt64LE(BigInt(id), boltMetaOffsets.transaction);
  page.writeBigUInt64LE(boltMetaChecksum(page), boltMetaOffsets.checksum);
  return page;
}

function emptyPage(id: number, kind: number): Buffer {
  const page = Buffer.alloc(PAGE_BYTES);
  writePageHeader({ id, kind, pages: 1, elements: [] }, page);
  return page;
}

function writePageHeader({ id, kind, pages, elements }: Omit<TreeNode, 'flags'>, page: Buffer): void {
  page.writeBigUInt64LE(BigInt(id));
  page.writeUInt16LE(kind, boltPageOffsets.kind);
  page.writeUInt16LE(elements.length, boltPageOffsets.count);
  page.writeUInt32LE(pages - 1, boltPageOffsets.overflow);
}
