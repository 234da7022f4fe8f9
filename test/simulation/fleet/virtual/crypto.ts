/** Random numbers from the seed, and WebCrypto in the seed's order. Keys and signatures stay truly random. */
import crypto from 'node:crypto';
import { type AnyFunction, functionOf } from './redirect.ts';
import type { Runtime } from './runtime.ts';

export function replaceCrypto(runtime: Runtime): void {
  const { random } = runtime;
  const randomBytes = (size: number) =>
    runtime.isOutside()
      ? crypto.randomFillSync(Buffer.alloc(size))
      : Buffer.from(Array.from({ length: size }, () => random.integer(0, 255)));
  runtime.replace(Math, { random: () => random.next() });
  runtime.replace(crypto, {
    randomBytes,
    randomInt: (from: number, end?: number) =>
      end === undefined ? random.integer(0, from - 1) : random.integer(from, end - 1),
    randomUUID: () =>
      randomBytes(15)
        .toString('hex')
        .replace(/^(.{8})(.{4})(.{3})(.{3})/, '$1-$2-4$3-8$4-'),
    // At the lowest cost: nobody guesses passphrases here.
    scrypt: (...[secret, salt, bytes, , done]: [string, Buffer, number, unknown, AnyFunction]) =>
      runtime.after(0, () => done(null, crypto.scryptSync(secret, salt, bytes, { N: 2 }))),
  });
  const { subtle } = crypto.webcrypto;
  for (const name of ['generateKey', 'importKey', 'exportKey', 'sign', 'verify', 'digest']) {
    const real = functionOf(subtle, name).bind(subtle);
    runtime.replace(subtle, {
      [name]: (...given: unknown[]) => (runtime.isOutside() ? real(...given) : runtime.inTurn(() => real(...given))),
    });
  }
}
