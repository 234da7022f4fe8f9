/**
 * Shows direction overrides as escapes, so that a user's text cannot reorder a page's text around it. The marks that
 * right-to-left text needs stay, because they affect only their neighbours.
 */
export function escapeDirectionOverrides(text: string): string {
  return text.replace(/[\u202a-\u202e\u2066-\u2069]/g, (one) => `\\u${one.charCodeAt(0).toString(16)}`);
}
