import { PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';
import { expect, it } from 'vitest';
import { OUTPUT_MARKER, streamAfterMarker, outputAfterMarker } from './own-output.ts';

const greeting = 'Welcome to db1\nno line feed at its end';

it("an SSH command's output excludes what shell startup files print, and is otherwise complete", () => {
  const own = `one\n${OUTPUT_MARKER}\ntwo`;
  expect(outputAfterMarker(Buffer.from(`${greeting}${OUTPUT_MARKER}\n${own}`)).toString()).toBe(own);
  expect(outputAfterMarker(Buffer.from(greeting)).toString()).toBe(greeting);
});

it("an SSH command's output stream excludes what shell startup files print, however it is chunked", async () => {
  const whole = Buffer.from(`${greeting}${OUTPUT_MARKER}\n{"kind":"hello"}\nmore`);
  for (const bytes of [1, 7, whole.length]) {
    const source = new PassThrough();
    for (let at = 0; at < whole.length; at += bytes) source.write(whole.subarray(at, at + bytes));
    source.end();
    expect(await text(streamAfterMarker(source))).toBe('{"kind":"hello"}\nmore');
  }
});

it("an SSH command's filtered output stream ends if the raw stream is cut off, and closes the raw stream when destroyed", async () => {
  const lost = new PassThrough();
  lost.write(`${OUTPUT_MARKER}\nhalf`);
  setImmediate(() => lost.destroy());
  expect(await text(streamAfterMarker(lost))).toBe('half');
  const source = new PassThrough();
  streamAfterMarker(source).destroy();
  await new Promise((resolve) => source.once('close', resolve));
  expect(source.destroyed).toBe(true);
});
