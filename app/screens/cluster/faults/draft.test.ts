import { describe, expect, it } from 'vitest';
import { partitionDraftOf, emptyPartitionDraft, cutLinksOf, toggleAllLinks, toggleLink } from './draft.ts';
import { nextMatrixCell } from './link-matrix.tsx';

const link = { from: 1, to: 2 };

describe('the editor for injecting a network partition', () => {
  it('toggles a link in one direction or in both', () => {
    expect(cutLinksOf(toggleLink(emptyPartitionDraft, link, false))).toEqual([link]);
    const both = toggleLink(emptyPartitionDraft, link, true);
    expect(cutLinksOf(both)).toEqual([link, { from: 2, to: 1 }]);
    expect(cutLinksOf(toggleLink(both, link, true))).toEqual([]);
    expect(cutLinksOf(toggleLink(both, link, false))).toEqual([{ from: 2, to: 1 }]);
  });

  it('cuts all links in a row of the node-to-node matrix, or reconnects them if they are already cut', () => {
    const row = [link, { from: 1, to: 3 }];
    const half = toggleLink(emptyPartitionDraft, link, false);
    const full = toggleAllLinks(half, row, false);
    expect(cutLinksOf(full)).toEqual(row);
    expect(cutLinksOf(toggleAllLinks(full, row, false))).toEqual([]);
  });

  it('removes duplicate links', () => {
    expect(cutLinksOf(partitionDraftOf([link, link]))).toEqual([link]);
  });
});

describe('arrow key navigation in the matrix of links between nodes', () => {
  it('skips the diagonal and stops at the edges', () => {
    expect(nextMatrixCell({ row: 0, column: 1 }, [1, 0], 3)).toEqual({ row: 2, column: 1 });
    expect(nextMatrixCell({ row: 0, column: 1 }, [0, -1], 3)).toEqual({ row: 0, column: 1 });
    expect(nextMatrixCell({ row: 0, column: 1 }, [0, 1], 3)).toEqual({ row: 0, column: 2 });
    expect(nextMatrixCell({ row: 2, column: 1 }, [0, 1], 3)).toEqual({ row: 2, column: 1 });
  });
});
