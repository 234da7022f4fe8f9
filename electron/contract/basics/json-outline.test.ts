import { expect, it } from 'vitest';
import { JsonOutline } from './json-outline.ts';

it("measuring a JSON text's depth and value count gives the same result wherever it is split into chunks, and ignores brackets in strings", () => {
  const text = JSON.stringify({ a: ['[,"\\', { bulk: [1, 2] }], bulk: [[[1, 2, 3]], '}'], 'b"': [1, 2] });
  for (let at = 0; at <= text.length; at++) {
    const outline = new JsonOutline(['bulk']);
    for (const part of [text.slice(0, at), '', text.slice(at)]) outline.add(Buffer.from(part));
    expect(outline).toMatchObject({ depth: 0, maxDepth: 4, values: 4 });
  }
});
