export interface CellPosition {
  readonly row: number;
  readonly column: number;
}

/** The next cell in a direction. Skips the diagonal and stops at the edges. */
export function stepOver(at: CellPosition, [down, right]: [number, number], count: number): CellPosition {
  let next = { row: at.row + down, column: at.column + right };
  if (next.row === next.column) next = { row: next.row + down, column: next.column + right };
  const inside = next.row >= 0 && next.row < count && next.column >= 0 && next.column < count;
  return inside ? next : at;
}
