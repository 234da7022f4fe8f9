/**
 * 7-Zip compresses gzip even at level 0, which is a third of the build's time. A gzip file may have several members, so
 * the real program gets the first megabyte, and the rest is appended as it is.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { findProgram } from '../../../electron/engine/state/computer/programs.ts';

/** Returns a PATH in which `7zz` does that. */
export function pathWithQuick7zip(folder: string): string {
  const script = `#!${process.execPath}
    const fs = require('node:fs'), words = process.argv.slice(2), tar = words.pop(), first = tar + '.first';
    const rest = fs.openSync(tar), start = Buffer.alloc(2 ** 20);
    fs.writeFileSync(first, start.subarray(0, fs.readSync(rest, start)));
    require('node:child_process').execFileSync(${JSON.stringify(findProgram(['7zz']))}, [...words, first]);
    fs.rmSync(first);
    fs.createReadStream('', { fd: rest, highWaterMark: 2 ** 20 })
      .pipe(require('node:zlib').createGzip({ level: 0, chunkSize: 2 ** 20 }))
      .pipe(fs.createWriteStream(words.at(-1), { flags: 'a' }));`;
  mkdirSync(folder);
  writeFileSync(join(folder, '7zz'), script, { mode: 0o755 });
  return `${folder}:${process.env['PATH']}`;
}
