/** Serves the files of the built renderer. */
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import type { ServerResponse } from 'node:http';
import { extname, join, normalize, sep } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { tryOrNull } from '../engine/state/basics/attempt.ts';

const contentTypes: Record<string, string> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.woff2': 'font/woff2',
  '.svg': 'image/svg+xml',
  '.png': 'image/png',
};

/** `path` is still percent-encoded. Answers 404 for everything that is not a file below `root`. */
export async function sendAppFile(response: ServerResponse, root: string, path: string): Promise<void> {
  const file = resolveBelow(root, path);
  const found = file === null ? null : await stat(file).catch(() => null);
  if (file === null || found === null || !found.isFile()) {
    response.writeHead(404, { 'content-type': 'text/plain' }).end('not found\n');
    return;
  }
  response.writeHead(200, {
    'content-type': contentTypes[extname(file)] ?? 'application/octet-stream',
    'content-length': found.size,
    'cache-control': path.startsWith('/assets/') ? 'private, max-age=31536000, immutable' : 'no-store',
  });
  // Unlike `pipe`, this also closes the file when the browser leaves.
  await pipeline(createReadStream(file), response).catch(() => response.destroy());
}

function resolveBelow(root: string, path: string): string | null {
  const decoded = tryOrNull(() => decodeURIComponent(path));
  if (decoded === null || decoded.includes('\0')) return null;
  const file = normalize(join(root, decoded === '/' ? 'index.html' : decoded));
  return file.startsWith(root + sep) ? file : null;
}
