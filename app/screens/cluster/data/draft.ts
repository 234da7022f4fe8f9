/** A value in the editor: as text, or as base64 if it is not text. */
import type { KeyValue } from '../../../../electron/contract/keys/kv.ts';
import { base64OfBytes, bytesOfBase64, isJson, decodeIfText } from '../../../../electron/shared/value-text.ts';

export interface KeyValueDraft {
  readonly form: 'text' | 'base64';
  readonly text: string;
}

/** `value` is base64. */
export function keyValueDraftOf(value: string): KeyValueDraft {
  const text = editableText(bytesOfBase64(value));
  return text === null ? { form: 'base64', text: value } : { form: 'text', text };
}

/** null: invalid base64. */
export function bytesOfDraft({ form, text }: KeyValueDraft): Uint8Array | null {
  if (form === 'text') return new TextEncoder().encode(text);
  try {
    return bytesOfBase64(text.trim());
  } catch {
    return null;
  }
}

/** Invalid base64 gives an empty value. `problemOf` prevents it from being sent. */
export function base64OfDraft(draft: KeyValueDraft): string {
  return base64OfBytes(bytesOfDraft(draft) ?? new Uint8Array(0));
}

/** Converts the draft to another form. Returns it unchanged if the bytes have no such form. */
export function convertKeyValueDraft(draft: KeyValueDraft, form: KeyValueDraft['form']): KeyValueDraft {
  const bytes = bytesOfDraft(draft);
  if (bytes === null || form === draft.form) return draft;
  if (form === 'base64') return { form, text: base64OfBytes(bytes) };
  const text = editableText(bytes);
  return text === null ? draft : { form, text };
}

export function draftBreaksJson(seen: KeyValue | null, { form, text }: KeyValueDraft): boolean {
  if (seen === null || form !== 'text') return false;
  return isJson(decodeIfText(bytesOfBase64(seen.value)) ?? '') && !isJson(text);
}

/** Text fields change every line end to "\n", so text with other line ends is edited as bytes. */
function editableText(bytes: Uint8Array): string | null {
  const text = decodeIfText(bytes);
  return text?.includes('\r') ? null : text;
}
