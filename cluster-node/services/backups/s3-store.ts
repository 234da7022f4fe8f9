/** A prefix in a bucket of S3. A large backup goes up in parts, of which one is in memory at a time. */
import { createHash } from 'node:crypto';
import { type S3BucketLayout, s3BucketLayoutsOf } from './s3-address.ts';
import { type S3Destination, S3Client, type S3ClientDeps, S3Refusal, xmlValuesIn } from './s3-client.ts';
import {
  type ByteChunks,
  isInFileNameRange,
  type FileNameRange,
  type SizeAndDigest,
  sizeAndDigestOf,
  type BackupStorage,
} from './store.ts';

/** Each page has up to 1,000 names. */
const MAX_PAGES = 100;
/** Enough pages for two years of segments. */
const MAX_FOLDER_PAGES = 2000;
/** S3 takes up to 10,000 parts. All but the last need 5 MiB, and some services want them equal. */
const MAX_PARTS = 10_000;
const PART_BYTES = 16 * 2 ** 20;

/** The last part is the generator's return value. */
type Deps = AsyncGenerator<Buffer, Buffer>;

interface Wanted extends FileNameRange {
  /** Appended to the destination's prefix. */
  readonly under: string;
  readonly mostPages: number;
}

export class S3BackupStorage implements BackupStorage {
  readonly location: string;
  readonly #client: S3Client;
  readonly #url: URL;
  readonly #listedBytes = new Map<string, number>();

  constructor(store: S3Destination, deps: S3ClientDeps) {
    this.location = store.url;
    this.#client = new S3Client(store, deps);
    this.#url = new URL(store.url);
  }

  names(): Promise<string[]> {
    return this.#list({ under: '', mostPages: MAX_PAGES });
  }

  async namesIn(folder: string, range: FileNameRange = {}): Promise<string[]> {
    const names = await this.#list({ ...range, under: `${folder}/`, mostPages: MAX_FOLDER_PAGES });
    return names.filter((name) => isInFileNameRange(name, range));
  }

  async #list(wanted: Wanted): Promise<string[]> {
    let refusal: S3Refusal | undefined;
    for (const layout of s3BucketLayoutsOf(this.#url)) {
      try {
        const names = await this.#listIn(layout, wanted);
        if (names !== null) return names;
      } catch (error) {
        if (!(error instanceof S3Refusal) || error.isPassing) throw error;
        if (error.code !== 'NoSuchKey') refusal ??= error;
      }
    }
    throw refusal ?? new Error(`${this.location} does not respond like an S3 bucket`);
  }

  async bytesOf(name: string): Promise<number> {
    return this.#listedBytes.get(name) ?? (await sizeAndDigestOf(this.read(name))).fileBytes;
  }

  read(name: string): AsyncIterable<Uint8Array> {
    return this.#client.download(this.#pathOf(name));
  }

  async write(name: string, bytes: ByteChunks, size?: SizeAndDigest): Promise<void> {
    const [path, parts] = [this.#pathOf(name), partsOf(name, bytes, size)];
    const first = await parts.next();
    if (first.done) await this.#client.ask({ method: 'PUT', path, body: first.value, createsObject: true });
    else await this.#writeParts(path, first.value, parts);
  }

  async remove(name: string): Promise<void> {
    await this.#client.ask({ method: 'DELETE', path: this.#pathOf(name) }).catch((error: unknown) => {
      if (!(error instanceof S3Refusal && error.status === 404)) throw error;
    });
  }

  #pathOf(name: string): string {
    return `${this.#url.pathname.replace(/\/$/, '')}/${name}`;
  }

  /** null: the answer is no list of objects. */
  async #listIn(
    { bucketPath, prefix }: S3BucketLayout,
    { under, mostPages, after, before }: Wanted,
  ): Promise<string[] | null> {
    const names: string[] = [];
    let from = after === undefined ? '' : `&start-after=${encodeURIComponent(prefix + after)}`;
    for (let page = 0; page < mostPages; page++) {
      const path = `${bucketPath}?list-type=2&delimiter=%2F&prefix=${encodeURIComponent(prefix + under)}${from}`;
      const { xml } = await this.#client.ask({ method: 'GET', path });
      if (!/<ListBucketResult[\s>]/.test(xml)) return null;
      const [keys, sizes] = [xmlValuesIn(xml, 'Key').map((key) => key.slice(prefix.length)), xmlValuesIn(xml, 'Size')];
      names.push(...keys);
      if (sizes.length === keys.length) keys.forEach((key, at) => this.#listedBytes.set(key, Number(sizes[at])));
      // Keys come in order.
      if (before !== undefined && (names.at(-1) ?? '') >= before) return names;
      if (xmlValuesIn(xml, 'IsTruncated')[0] !== 'true') return names;
      from = `&continuation-token=${encodeURIComponent(xmlValuesIn(xml, 'NextContinuationToken')[0] ?? '')}`;
    }
    throw new Error(`${this.location} has too many objects; use a separate prefix for backups`);
  }

  async #writeParts(objectPath: string, first: Buffer, rest: Deps): Promise<void> {
    const client = this.#client;
    const { xml } = await client.ask({ method: 'POST', path: `${objectPath}?uploads=`, createsObject: true });
    const [uploadId] = xmlValuesIn(xml, 'UploadId');
    if (uploadId === undefined) throw new Error(`${this.location} did not start a multipart upload`);
    const path = `${objectPath}?uploadId=${encodeURIComponent(uploadId)}`;
    try {
      const sent: string[] = [];
      for (let part: IteratorResult<Buffer, Buffer> = { value: first }; ; part = await rest.next()) {
        const number = sent.length + 1;
        const { etag } = await client.ask({ method: 'PUT', path: `${path}&partNumber=${number}`, body: part.value });
        sent.push(`<Part><PartNumber>${number}</PartNumber><ETag>${etag}</ETag></Part>`);
        if (part.done) break;
      }
      const body = Buffer.from(`<CompleteMultipartUpload>${sent.join('')}</CompleteMultipartUpload>`);
      await client.ask({ method: 'POST', path, body }).catch((error: unknown) => {
        // An attempt whose answer was lost may have completed the upload. Reading the backup back decides.
        if (!(error instanceof S3Refusal && error.code === 'NoSuchUpload')) throw error;
      });
    } catch (error) {
      // Parts are invisible, and billed until their upload is aborted.
      await client.ask({ method: 'DELETE', path }).catch(() => undefined);
      throw error;
    }
  }
}

/**
 * A part is valid until the next is requested. The last part is returned only if the bytes match `size`, because a
 * damaged backup could not be deleted from a locked bucket.
 */
async function* partsOf(name: string, bytes: ByteChunks, size: SizeAndDigest | undefined): Deps {
  const part = Buffer.allocUnsafe(Math.max(PART_BYTES, Math.ceil((size?.fileBytes ?? 0) / MAX_PARTS)));
  const hash = createHash('sha256');
  let [filled, total] = [0, 0];
  for await (const chunk of bytes) {
    if (size) hash.update(chunk);
    total += chunk.length;
    if (size && total > size.fileBytes) break;
    for (let at = 0; at < chunk.length;) {
      if (filled === part.length) {
        yield part;
        filled = 0;
      }
      const fitting = chunk.subarray(at, at + part.length - filled);
      part.set(fitting, filled);
      filled += fitting.length;
      at += fitting.length;
    }
  }
  if (size && hash.digest('hex') !== size.fileSha256) throw new Error(`${name} is damaged on this host`);
  return part.subarray(0, filled);
}
