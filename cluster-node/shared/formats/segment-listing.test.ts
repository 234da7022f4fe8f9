import { Encrypter, generateX25519Identity, identityToRecipient } from 'age-encryption';
import { expect, it } from 'vitest';
import { archivedSegmentName } from '../contract/services/segments.ts';
import { ArchivedSegmentWriter } from './segment-format.ts';
import { parseSegmentListing } from './segment-listing.ts';

it.each([false, true])(
  'a listing accepts the smallest possible segment, and no shorter file (encrypted: %s)',
  async (isEncrypted) => {
    const head = { generationId: 'c-test0001', firstSlot: 1, lastSlot: 1, revision: 1, untilUnixMs: 5, checksum: 0 };
    const [writer, encrypter] = [new ArchivedSegmentWriter(head), new Encrypter()];
    encrypter.addRecipient(await identityToRecipient(await generateX25519Identity()));
    const plain = Buffer.concat([writer.start, writer.add([{ slot: 1, value: Buffer.of(), digest: 0 }])]);
    const { length } = isEncrypted ? await encrypter.encrypt(plain) : plain;
    const lines = ['', ` ${length}`, ` ${length - 1}`, ' 0', ` ${length} unreadable`].map(
      (rest) => archivedSegmentName(head, { isEncrypted }) + rest,
    );
    expect(parseSegmentListing(lines.join('\n')).map(({ flaw }) => flaw)).toEqual([
      undefined,
      undefined,
      'truncated',
      'truncated',
      'unreadable',
    ]);
  },
);
