/**
 * Removes the output of the login's start files (such as a greeting in .bashrc) from a command's output. For this,
 * the login shell prints a marker line right before it runs the command.
 */
import { type Readable, Transform, type TransformCallback } from 'node:stream';

/** Marker line. Every login shell can `echo` it without quotes. */
export const OUTPUT_MARKER = 'synod-output-begins-here';
/** Begins the line before the marker, which has the id of the command's process. */
export const PID_MARKER = 'synod-process';
const LINE = Buffer.from(`${OUTPUT_MARKER}\n`);
const MAX_GREETING_BYTES = 1 << 20;

/**
 * The output after the marker. All of it if the marker is missing, because the host ran something else than the
 * command.
 */
export function outputAfterMarker(output: Buffer): Buffer {
  const at = output.indexOf(LINE);
  return at === -1 ? output : output.subarray(at + LINE.length);
}

export function shellPidIn(output: Buffer): number | null {
  const found = new RegExp(`${PID_MARKER} (\\d{1,10})\\n${OUTPUT_MARKER}`).exec(output.toString('latin1'));
  return found && Number(found[1]);
}

/** True if the command was started. */
export function hasOutputMarker(output: Buffer): boolean {
  return output.includes(LINE);
}

/** Like `outputAfterMarker`, for a stream. If either the source or the returned stream closes, the other closes too. */
export function streamAfterMarker(source: Readable): Readable {
  const own = new OwnOutput();
  source.on('error', (error) => own.destroy(error));
  // If the connection is lost, a stream may close without an end.
  source.on('close', () => own.writableEnded || own.end());
  own.on('close', () => source.readableEnded || source.destroy());
  return source.pipe(own);
}

class OwnOutput extends Transform {
  #before: Buffer | null = Buffer.alloc(0);

  override _transform(chunk: Buffer, _encoding: BufferEncoding, done: TransformCallback): void {
    if (this.#before === null) return done(null, chunk);
    const seen = Buffer.concat([this.#before, chunk]);
    const hasBegun = seen.includes(LINE);
    if (!hasBegun && seen.length < MAX_GREETING_BYTES) {
      this.#before = seen;
      return done();
    }
    this.#before = null;
    done(null, outputAfterMarker(seen));
  }

  override _flush(done: TransformCallback): void {
    done(null, this.#before);
  }
}
