/** Words that all faults share. */
export function seconds(ms: number): string {
  return `${Math.round(ms / 1000)} s`;
}

export function undoOf(ttlMs: number): string {
  return `Heal it. It ends by itself after ${seconds(ttlMs)}, with or without this console.`;
}
