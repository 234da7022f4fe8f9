/** Selects directed links: rows send, columns receive. Arrow keys move between cells. A header toggles all its links. */
import { Crown } from 'lucide-react';
import { type KeyboardEvent, type ReactNode, useRef, useState } from 'react';
import { type ClusterView, mayBeActiveFault, type NodeView } from '../../../../electron/contract/model/model.ts';
import { cutIncomingLinks, cutOutgoingLinks } from '../../../../electron/shared/partitions.ts';
import { Button } from '../../../ui/button.tsx';
import { cn } from '../../../ui/class-names.ts';
import { linkKey } from '../topology/links.ts';
import { NodeMatrix } from '../topology/node-matrix.tsx';
import { type PartitionDraft, toggleAllLinks, toggleLink } from './draft.ts';

export function PartitionLinkMatrix(props: {
  cluster: ClusterView;
  value: PartitionDraft;
  bothDirections: boolean;
  onChange: (draft: PartitionDraft) => void;
  renderActions: (node: NodeView) => ReactNode;
}) {
  const { value: draft, bothDirections, onChange } = props;
  const { nodes, faults, leader } = props.cluster;
  const table = useRef<HTMLTableElement>(null);
  const [focus, setFocus] = useState({ row: 0, column: 1 });
  const slots = nodes.map(({ memberSlot }) => memberSlot);
  const cutNow = new Set(faults.filter(mayBeActiveFault).flatMap(({ links }) => links.map(linkKey)));
  const move = (event: KeyboardEvent) => {
    const step = { ArrowUp: [-1, 0], ArrowDown: [1, 0], ArrowLeft: [0, -1], ArrowRight: [0, 1] }[event.key];
    if (step === undefined) return;
    event.preventDefault();
    const next = nextMatrixCell(focus, step as [number, number], nodes.length);
    table.current?.querySelector<HTMLElement>(`[data-cell="${next.row}-${next.column}"]`)?.focus();
  };
  const renderCell = (from: NodeView, to: NodeView) => {
    if (from === to) return null;
    const link = { from: from.memberSlot, to: to.memberSlot };
    const [row, column] = [nodes.indexOf(from), nodes.indexOf(to)];
    const [isSelected, isCut] = [draft.has(linkKey(link)), cutNow.has(linkKey(link))];
    return (
      <button
        type="button"
        data-cell={`${row}-${column}`}
        data-testid={`matrix-cell-${from.name}-${to.name}`}
        aria-pressed={isSelected}
        aria-label={`${from.name} to ${to.name}: ${isSelected ? 'selected' : 'connected'}${isCut ? ', cut now' : ''}`}
        tabIndex={focus.row === row && focus.column === column ? 0 : -1}
        onFocus={() => setFocus({ row, column })}
        onKeyDown={move}
        onClick={() => onChange(toggleLink(draft, link, bothDirections))}
        className={cn(
          'block h-8 w-full rounded-md border transition-colors aria-pressed:border-fault aria-pressed:bg-fault aria-pressed:text-panel',
          isCut
            ? 'border-dashed border-fault bg-faultwash text-fault'
            : 'border-line bg-bg text-faint hover:border-edge',
        )}
      >
        <span aria-hidden>{isSelected ? '✕' : isCut ? 'cut' : '→'}</span>
      </button>
    );
  };
  return (
    <NodeMatrix
      ref={table}
      aria-label="Directed links: rows send, columns receive"
      nodes={nodes}
      renderCell={renderCell}
      renderActions={props.renderActions}
      renderHeader={(name, node, side) =>
        bothDirections && side === 'to' ? (
          name
        ) : (
          <Button
            className="w-full justify-start px-2"
            title={`Select or deselect all links ${bothDirections ? 'of' : side} ${node.name}`}
            onClick={() =>
              onChange(
                toggleAllLinks(
                  draft,
                  (side === 'from' ? cutOutgoingLinks : cutIncomingLinks)(node.memberSlot, slots),
                  bothDirections,
                ),
              )
            }
          >
            <span>{name}</span>
            {node.nodeId === leader?.nodeId && <Crown aria-label="leader" className="size-3.5 text-accent" />}
          </Button>
        )
      }
    />
  );
}

interface CellPosition {
  readonly row: number;
  readonly column: number;
}

/** The next cell in a direction. Skips the diagonal and stops at the edges. */
export function nextMatrixCell(at: CellPosition, [down, right]: [number, number], count: number): CellPosition {
  let next = { row: at.row + down, column: at.column + right };
  if (next.row === next.column) next = { row: next.row + down, column: next.column + right };
  const inside = next.row >= 0 && next.row < count && next.column >= 0 && next.column < count;
  return inside ? next : at;
}
