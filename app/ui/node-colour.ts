/** A node's colour. It depends only on the member slot, so it is the same on every screen and never changes. */
export function nodeColour(memberSlot: number): string {
  return `var(--color-n${((Math.max(1, memberSlot) - 1) % 9) + 1})`;
}

/** From this lightness in Oklab on, black is easier to read on a colour than white. */
export const LIGHTNESS_THRESHOLD = 0.57;

/** Black or white, for text on a colour. */
export function textColourOn(colour: string): string {
  return `oklch(from ${colour} clamp(0, (${LIGHTNESS_THRESHOLD} - l) * 1000, 1) 0 0)`;
}
