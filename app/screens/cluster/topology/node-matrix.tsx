import type { ComponentProps, ReactNode } from 'react';
import type { NodeView } from '../../../../electron/contract/model/model.ts';
import { cn } from '../../../ui/class-names.ts';
import { NodeColourSwatch } from '../../../ui/swatch.tsx';

interface MatrixProps extends ComponentProps<'table'> {
  readonly nodes: readonly NodeView[];
  readonly renderCell: (from: NodeView, to: NodeView) => ReactNode;
  readonly renderHeader: (name: ReactNode, node: NodeView, side: 'from' | 'to') => ReactNode;
  readonly renderActions?: (node: NodeView) => ReactNode;
}

/** A table with a cell for each ordered pair of nodes. `children` are further rows. */
export function NodeMatrix({
  nodes,
  renderCell,
  renderHeader,
  renderActions,
  children,
  className,
  ...table
}: MatrixProps) {
  const header = (node: NodeView, side: 'from' | 'to') => (
    <th
      key={node.nodeId}
      scope={side === 'to' ? 'col' : 'row'}
      style={side === 'to' ? { width: `${100 / nodes.length}%` } : undefined}
      className={cn('font-normal whitespace-nowrap', side === 'from' && 'w-0 pr-2 text-left')}
    >
      {renderHeader(
        <>
          <NodeColourSwatch memberSlot={node.memberSlot} className="mr-1.5" />
          {node.name}
        </>,
        node,
        side,
      )}
    </th>
  );
  return (
    <div className="relative overflow-x-auto">
      <table {...table} className={cn('w-full border-separate border-spacing-1', className)}>
        <thead>
          <tr>
            <td className="whitespace-nowrap text-faint">from↓ to→</td>
            {nodes.map((to) => header(to, 'to'))}
            {renderActions && (
              <th scope="col">
                <span className="sr-only">other faults</span>
              </th>
            )}
          </tr>
        </thead>
        <tbody>
          {nodes.map((from) => (
            <tr key={from.nodeId}>
              {header(from, 'from')}
              {nodes.map((to) => (
                <td key={to.nodeId} className="p-0">
                  {renderCell(from, to)}
                </td>
              ))}
              {renderActions && <td className="w-0 p-0 whitespace-nowrap">{renderActions(from)}</td>}
            </tr>
          ))}
          {children}
        </tbody>
      </table>
    </div>
  );
}
