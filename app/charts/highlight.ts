import { createStore } from '../state/store.ts';
import type { ChartLine } from './chart-line.ts';

/** A line that belongs to no node is a group by itself. */
export const groupOf = ({ group, series }: ChartLine) => group ?? series;

/** Charts that have lines of this group show only those. null: all lines are shown. */
export const singledOut = createStore<number | string | null>(null);
