import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { Decrypter, Encrypter, generateX25519Identity, identityToRecipient } from 'age-encryption';
import { expect, test } from 'vitest';
import { decrypted } from './age-stream.ts';

const CHUNK = 65_536;
const identity = await generateX25519Identity();
const [encrypter, decrypter] = [new Encrypter(), new Decrypter()];
encrypter.addRecipient(await identityToRecipient(identity));
decrypter.addIdentity(identity);

const plainOf = (length: number) => Buffer.alloc(length, 'some text\n--- ');

function read(file: Uint8Array, step = file.length): Promise<Buffer> {
  const parts = Array.from({ length: Math.ceil(file.length / step) }, (_, at) =>
    file.subarray(at * step, (at + 1) * step),
  );
  return buffer(decrypted(Readable.from(parts), Promise.resolve(decrypter)));
}

test.for([0, 1, CHUNK - 1, CHUNK, CHUNK + 1, 300 * CHUNK])(
  'it reads %i bytes that the library has encrypted',
  async (length) => {
    const file = await encrypter.encrypt(plainOf(length));
    for (const step of [file.length, length > 2 * CHUNK ? 50_001 : 7])
      expect((await read(file, step)).equals(plainOf(length))).toBe(true);
  },
);

test('it refuses a file that is cut off anywhere, changed or longer', async () => {
  const file = Buffer.from(await encrypter.encrypt(plainOf(2 * CHUNK)));
  const cut = [10, 170, 190, -1, -CHUNK - 16, -CHUNK - 10].map((end) => file.subarray(0, end));
  const changed = [30, 150, 175, 1000, file.length - 1].map((at) =>
    file.map((byte, place) => (place === at ? byte ^ 1 : byte)),
  );
  for (const bad of [...cut, ...changed, Buffer.concat([file, Buffer.of(0)])])
    await expect(read(bad)).rejects.toThrow('damaged');
});
