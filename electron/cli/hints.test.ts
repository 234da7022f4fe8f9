import { expect, it } from 'vitest';
import { withHint } from './hints.ts';

const typed = ['cluster', 'backup', 'orders', '--to', 'my file'];

it('adds the typed command with the option that helps', () => {
  expect(withHint({ kind: 'fileExists', nextStep: 'Choose another name.' }, typed)).toBe(
    "Choose another name.\nTo replace a regular file: synod cluster backup orders --to 'my file' --force",
  );
});

it('adds nothing to other failures', () => {
  expect(withHint({ kind: 'busy', nextStep: 'Wait.' }, typed)).toBe('Wait.');
});
