/**
 * Stores all rows of a second as one block: the number of rows, then for each the subject's number (4 bytes), its
 * length (2 bytes) and the row. So a second is appended in one place of the file. Separate rows would change one page
 * per subject.
 */
import type { MetricFrame } from '../rings/frame.ts';
import { metricRowLayoutOf } from '../rings/row-layout.ts';

const COUNT_BYTES = 4;
const HEAD_BYTES = 6;

export interface PackedMetricRow {
  readonly subjectId: number;
  readonly view: DataView;
  /** Start of the row in `view`. */
  readonly at: number;
  readonly rowBytes: number;
}

/** `idOf` returns the number of a subject. */
export function packMetricFrame(frame: MetricFrame, idOf: (row: MetricFrame['rows'][number]) => number): Uint8Array {
  const sizes = frame.rows.map(({ kind }) => HEAD_BYTES + metricRowLayoutOf(kind).rowBytes);
  const bytes = new Uint8Array(COUNT_BYTES + sizes.reduce((sum, size) => sum + size, 0));
  const view = new DataView(bytes.buffer);
  view.setUint32(0, frame.rows.length, true);
  let at = COUNT_BYTES;
  for (const row of frame.rows) {
    const layout = metricRowLayoutOf(row.kind);
    view.setUint32(at, idOf(row), true);
    view.setUint16(at + 4, layout.rowBytes, true);
    layout.write(row.values, view, at + HEAD_BYTES);
    at += HEAD_BYTES + layout.rowBytes;
  }
  return bytes;
}

/** Packs rows that are bytes already, by the number of their subject. */
export function packMetricRows(rows: ReadonlyMap<number, Uint8Array>): Uint8Array {
  const bytes = new Uint8Array([...rows.values()].reduce((sum, row) => sum + HEAD_BYTES + row.length, COUNT_BYTES));
  const view = new DataView(bytes.buffer);
  view.setUint32(0, rows.size, true);
  let at = COUNT_BYTES;
  for (const [subjectId, row] of rows) {
    view.setUint32(at, subjectId, true);
    view.setUint16(at + 4, row.length, true);
    bytes.set(row, at + HEAD_BYTES);
    at += HEAD_BYTES + row.length;
  }
  return bytes;
}

export function* unpackMetricRows(bytes: Uint8Array): Generator<PackedMetricRow, void, void> {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const count = view.getUint32(0, true);
  let at = COUNT_BYTES;
  for (let row = 0; row < count; row++) {
    const rowBytes = view.getUint16(at + 4, true);
    yield { subjectId: view.getUint32(at, true), view, at: at + HEAD_BYTES, rowBytes };
    at += HEAD_BYTES + rowBytes;
  }
}

/** The row of one subject. null: it has no data in this second. */
export function findPackedMetricRow(bytes: Uint8Array, subjectId: number): PackedMetricRow | null {
  for (const row of unpackMetricRows(bytes)) if (row.subjectId === subjectId) return row;
  return null;
}
