/**
 * Uploads a file to a host through exec channels, without SFTP. The data is written to a temporary file, so an
 * interrupted upload can continue. The host computes the digest before the file is renamed. File and folder are
 * synced, because otherwise a power failure within half a minute could destroy the file.
 */
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { posix } from 'node:path';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { type FilePatch, patchedChunks } from '../../state/computer/file-patches.ts';
import { type ShellCommand, ShellFragment, sh } from './basics/shell-command.ts';
import { SshError } from './basics/ssh-error.ts';
import {
  CompressedBlockOffsets,
  type CompressionSource,
  COMPRESSION_CODECS,
  type CompressionCodec,
  compressedBlocks,
  evictCompressedBlocks,
} from './compressed-blocks.ts';
import type { CommandExecutor } from './elevation.ts';

export interface UploadRequest {
  localPath: string;
  /** The host gets the file with these changes. They require `sha256`, which is then the digest of the changed file. */
  patches?: readonly FilePatch[] | undefined;
  /** Absolute, or relative to the home folder. Its folder is created if missing. */
  remotePath: string;
  /**
   * Path of the temporary file, on the same file system. Default: `<remotePath>.part`. Only one upload at a time may
   * use it.
   */
  partPath?: string | undefined;
  /** Permission bits, such as 0o755. */
  mode: number;
  /**
   * A path where the host may already have the same file, as it does if it is this computer. The host then copies the
   * file from there, and nothing is sent.
   */
  alsoAt?: string | undefined;
  /** Compress, if the host has zstd or gzip. */
  compress?: boolean | undefined;
  /** Digest in lower-case hex. Default: computed from the source. Pass it when sending a file to many hosts. */
  sha256?: string | undefined;
  /** Reports how many bytes the host has. The count includes bytes from an interrupted upload. */
  onProgress?: ((progress: { sentBytes: number; totalBytes: number }) => void) | undefined;
  signal?: AbortSignal | undefined;
}

export interface UploadResult {
  /** `unchanged`: the host already had this file, so nothing was sent. */
  outcome: 'uploaded' | 'unchanged';
  sha256: string;
  totalBytes: number;
  /** Bytes that were used from an interrupted upload. */
  resumedFromBytes: number;
  /** The file on the host just after its digest was verified, in `STAT_IDENTITY_FORMAT`. null: nothing was sent. */
  identity: string | null;
}

/** Defines a shell function. openssl uses the processor's SHA instructions, and many builds of sha256sum do not. */
export const DIGEST_SHELL_FUNCTION = sh`digest_of() { { openssl dgst -sha256 -r < "$1" 2>/dev/null || sha256sum < "$1"; } | cut -d ' ' -f 1; }`;
const DIGEST_OF = new ShellFragment(DIGEST_SHELL_FUNCTION);

/** For `stat -c`. While this stays the same, so does the file's content. */
export const STAT_IDENTITY_FORMAT = '%d:%i:%s:%z:%y';

const READ_CHUNK_BYTES = 256 << 10;
/** Exit codes of the script on the host. */
const PLACED = 0;
const WRONG_DIGEST = 9;
/** stdin ended too early. The temporary file is kept, to continue later. */
const CUT_OFF = 8;

/**
 * Throws SshError: `diskFull`, `uploadCorrupted`, `localFile`, or the errors of `exec`. Can be repeated: it
 * continues, or does nothing.
 */
export async function uploadOverSsh(connection: CommandExecutor, request: UploadRequest): Promise<UploadResult> {
  const file = await describeSource(connection, request);
  const found = await probe(connection, file, request);
  const { sha256, totalBytes } = file;
  if (found.placed) return { outcome: 'unchanged', sha256, totalBytes, resumedFromBytes: 0, identity: null };
  const codec = request.compress === true ? found.codec : null;
  for (const fromByte of [found.partBytes, 0]) {
    const identity = await send(connection, { file, request, codec, fromByte });
    if (identity !== null) return { outcome: 'uploaded', sha256, totalBytes, resumedFromBytes: fromByte, identity };
  }
  throw new SshError({
    kind: 'uploadCorrupted',
    host: connection.label,
    problem: `the file uploaded to ${request.remotePath} did not match the digest ${file.sha256}, twice in a row`,
    nextStep: 'Nothing was installed. Check the local file (is it being rebuilt?) and the memory and disk of the host.',
  });
}

async function describeSource(connection: CommandExecutor, request: UploadRequest): Promise<CompressionSource> {
  const { localPath, patches = [] } = request;
  try {
    const totalBytes = (await stat(localPath)).size;
    const sha256 = request.sha256 ?? (await sha256OfFile(localPath));
    const read = (start: number, end: number): Readable => {
      if (start === end) return Readable.from([]);
      const chunks = createReadStream(localPath, { start, end: end - 1, highWaterMark: READ_CHUNK_BYTES });
      return patches.length === 0
        ? chunks
        : Readable.from(patchedChunks(chunks, patches, start), { objectMode: false });
    };
    return { totalBytes, sha256, read };
  } catch (cause) {
    throw new SshError({
      kind: 'localFile',
      host: connection.label,
      problem: `the file to upload cannot be read: ${(cause as Error).message}`,
      nextStep: 'Build it, or make it readable, and run the step again.',
      cause,
    });
  }
}

/** Digest in lower-case hex. */
export async function sha256OfFile(path: string): Promise<string> {
  const hash = createHash('sha256');
  await pipeline(createReadStream(path, { highWaterMark: 1 << 20 }), hash);
  return hash.digest('hex');
}

async function probe(
  connection: CommandExecutor,
  file: CompressionSource,
  request: UploadRequest,
): Promise<{ placed: boolean; partBytes: number; codec: CompressionCodec | null }> {
  const path = request.remotePath;
  const part = partOf(request);
  const also = request.alsoAt ?? '';
  const command = sh`${DIGEST_OF}; umask 077; mkdir -p -- ${posix.dirname(path)} || exit 1
own_file() { [ -f "$1" ] && [ ! -L "$1" ] && [ -O "$1" ]; }
if own_file ${path} && [ "$(wc -c < ${path})" -eq ${file.totalBytes} ] &&
  [ "$(digest_of ${path})" = ${file.sha256} ]; then chmod ${octal(request.mode)} ${path}; echo placed
elif own_file ${part}; then wc -c < ${part}
elif [ -n ${also} ] && [ -r ${also} ] && [ "$(wc -c < ${also})" -eq ${file.totalBytes} ]; then
  rm -f -- ${part}; cp -- ${also} ${part} && ${patchCommand(part, request.patches ?? [])} && wc -c < ${part}
else echo 0; fi
for codec in ${COMPRESSION_CODECS}; do ! command -v $codec > /dev/null || echo $codec; done`;
  const { stdout } = await withDiskFull(connection, request, () =>
    connection.exec(command, { signal: request.signal, shownAs: `upload ${path}` }),
  );
  const [answer = '', ...programs] = stdout.trim().split('\n');
  const codec = COMPRESSION_CODECS.find((each) => programs.includes(each)) ?? null;
  if (answer === 'placed') return { placed: true, partBytes: 0, codec };
  const partBytes = Number.parseInt(answer, 10);
  // If the temporary file is longer than the source, it has different content.
  return { placed: false, partBytes: partBytes <= file.totalBytes ? partBytes : 0, codec };
}

function patchCommand(path: string, patches: readonly FilePatch[]): ShellFragment {
  const writes = patches.map(({ offset, bytes }) => {
    const escaped = Array.from(bytes, (byte) => `\\${octal(byte).padStart(3, '0')}`).join('');
    return sh`printf ${escaped} | dd of=${path} bs=1 seek=${offset} conv=notrunc status=none`;
  });
  return new ShellFragment(
    writes.reduce((all, one) => sh`${new ShellFragment(all)} && ${new ShellFragment(one)}`, sh`true`),
  );
}

/** Returns the file's identity. null: the digest was wrong, and the temporary file is deleted. */
async function send(
  connection: CommandExecutor,
  parts: { file: CompressionSource; request: UploadRequest; codec: CompressionCodec | null; fromByte: number },
): Promise<string | null> {
  const { file, request, codec, fromByte } = parts;
  const { totalBytes } = file;
  const onSent = (sentBytes: number) => request.onProgress?.({ sentBytes, totalBytes });
  onSent(fromByte);
  const offsets = new CompressedBlockOffsets(fromByte);
  const chunks =
    codec === null ? file.read(fromByte, totalBytes) : compressedBlocks(file, codec, fromByte, offsets.add);
  const stdin = Readable.from(chunks, { objectMode: false });
  const { exitCode, stdout } = await withDiskFull(connection, request, () =>
    connection.exec(receiveCommand(request, { file, codec, fromByte }), {
      stdin,
      expectedExitCodes: [PLACED, WRONG_DIGEST],
      onArrived: (bytes) => onSent(offsets.fileByteAt(bytes)),
      shownAs: `upload ${request.remotePath}`,
      signal: request.signal,
    }),
  );
  if (exitCode === PLACED) onSent(totalBytes);
  else evictCompressedBlocks(file.sha256);
  return exitCode === PLACED ? stdout.trim() : null;
}

/**
 * The receiver of an interrupted upload may still be writing its buffered data. So each receiver writes at its own
 * offset: overlapping writes have identical bytes, and either receiver may rename the file.
 */
function receiveCommand(
  request: UploadRequest,
  parts: { file: CompressionSource; codec: CompressionCodec | null; fromByte: number },
): ShellCommand {
  const { sha256, totalBytes } = parts.file;
  const path = request.remotePath;
  const part = partOf(request);
  // Tolerate exit code 1, which zstd and gzip return for truncated input. The size of the received data reveals that too.
  const receive = parts.codec === null ? sh`cat` : sh`{ ${parts.codec} -dc || [ $? -eq 1 ]; }`;
  // Creates a new file instead of truncating the old one. An interrupted upload may still be writing to that.
  const start = parts.fromByte === 0 ? sh`rm -f -- ${part}` : sh`[ ! -L ${part} ] || exit 1`;
  return sh`${DIGEST_OF}; umask 077; ${new ShellFragment(start)}
{ dd bs=1 seek=${parts.fromByte} conv=notrunc status=none < /dev/null && ${new ShellFragment(receive)}; } 1<> ${part} || exit 1
( [ "$(wc -c < ${part})" -ge ${totalBytes} ] || { echo 'the upload was cut off' >&2; exit ${CUT_OFF}; }
  [ "$(digest_of ${part})" = ${sha256} ] || { rm -f -- ${part}; exit ${WRONG_DIGEST}; }
  chmod ${octal(request.mode)} ${part} && sync ${part} && mv -fT -- ${part} ${path} || exit 1
) || { code=$?; [ -f ${path} ] && [ "$(digest_of ${path})" = ${sha256} ] || exit $code; rm -f -- ${part}; sync ${path} || exit 1; }
sync ${posix.dirname(path)} || exit 1
LC_ALL=C TZ=UTC stat -c ${STAT_IDENTITY_FORMAT} ${path} 2>/dev/null || true`;
}

/** If the disk is full, deletes the temporary file and throws `diskFull`. */
async function withDiskFull<T>(connection: CommandExecutor, request: UploadRequest, run: () => Promise<T>): Promise<T> {
  try {
    return await run();
  } catch (error) {
    if (!(error instanceof SshError && error.isOutOfSpace)) throw error;
    await connection.exec(sh`rm -f -- ${partOf(request)}`).catch(() => {});
    throw new SshError({
      kind: 'diskFull',
      host: connection.label,
      command: error.command ?? undefined,
      exitCode: error.exitCode,
      stderr: error.stderr ?? undefined,
      problem: `no space left on the host for ${request.remotePath}`,
      nextStep:
        'Free some space on that file system (df -h shows it) and run the step again; the partial file was removed.',
      cause: error,
    });
  }
}

function partOf({ remotePath, partPath }: UploadRequest): string {
  return partPath ?? `${remotePath}.part`;
}

function octal(mode: number): string {
  return mode.toString(8);
}
