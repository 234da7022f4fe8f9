/** Tables as data, shared by the console and the command line. The console may render a cell differently. */

/** null: unknown. */
export type TableCell = string | number | null;

/** Each column's title, and how it reads its cell from a row. */
export type TableColumns<Row, Shown = TableCell> = Record<string, (row: Row) => Shown>;
