import { expect, it } from 'vitest';
import { draftBreaksJson, bytesOfDraft, convertKeyValueDraft, keyValueDraftOf } from './draft.ts';

it('the value editor keeps every byte, and uses base64 for bytes that a text field would change', () => {
  for (const value of ['', 'größe\n', 'two\r\nlines', '\0\x01']) {
    const bytes = new TextEncoder().encode(value);
    const draft = keyValueDraftOf(btoa(String.fromCharCode(...bytes)));
    expect(draft.form).toBe(/[\r\0]/.test(value) ? 'base64' : 'text');
    expect(bytesOfDraft(draft)).toEqual(bytes);
    expect(bytesOfDraft(convertKeyValueDraft(draft, 'text'))).toEqual(bytes);
    expect(bytesOfDraft(convertKeyValueDraft(draft, 'base64'))).toEqual(bytes);
  }
  expect(bytesOfDraft({ form: 'base64', text: 'a b?' })).toBeNull();
});

it('the value editor detects an edit that makes a JSON value invalid', () => {
  const seen = {
    value: btoa('{"most":10}'),
    valueBytes: 11,
    createRevision: 2,
    modRevision: 2,
    version: 1,
    lease: null,
  };
  expect(draftBreaksJson(seen, { form: 'text', text: '{"most":10' })).toBe(true);
  expect(draftBreaksJson(seen, { form: 'text', text: '[]' })).toBe(false);
  expect(draftBreaksJson(null, { form: 'text', text: 'new' })).toBe(false);
});
