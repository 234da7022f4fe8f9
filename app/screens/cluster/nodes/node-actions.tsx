import { ChevronDown, Play } from 'lucide-react';
import type { NodeView } from '../../../../electron/contract/model.ts';
import { ask } from '../../../actions/requests.ts';
import { fleet } from '../../../live/fleet.ts';
import { goTo } from '../../../route/router.ts';
import { openTerminal } from '../../../terminal/open-terminals.ts';
import { Button } from '../../../ui/button.tsx';
import { Menu, MenuItem } from '../../../ui/menu.tsx';

/** Actions on a node. Changes open a preview first, which also shows why an action would be refused. */
export function NodeActions({ node, clusterId }: { node: NodeView; clusterId: string }) {
  const { nodeId, name, hostId } = node;
  const stopped = node.condition === 'stopped' || node.service?.state === 'failed';
  const item = (verb: string, onClick: () => void) => ({
    needsEngine: true,
    testId: `action-${verb}-${name}`,
    onClick,
  });
  const request = (kind: 'nodeStart' | 'nodeStop' | 'nodeRestart' | 'nodeKill') => () =>
    ask({ kind, clusterId, nodeId });
  const start = request('nodeStart');
  return (
    <div className="flex justify-end gap-1.5">
      {stopped && (
        <Button needsEngine size="sm" data-testid={`action-start-${name}`} aria-label={`Start ${name}`} onClick={start}>
          <Play aria-hidden className="size-3.5" /> Start
        </Button>
      )}
      <Menu
        trigger={
          <Button size="sm" aria-label={`Actions on ${name}`} data-testid={`actions-${name}`}>
            Actions <ChevronDown aria-hidden className="size-3.5 text-faint" />
          </Button>
        }
      >
        <MenuItem
          {...item('failover', () => ask({ kind: 'failover', clusterId, target: nodeId }))}
          disabled={node.condition !== 'follower'}
        >
          Make leader…
        </MenuItem>
        <MenuItem {...item('restart', request('nodeRestart'))}>Restart…</MenuItem>
        {!stopped && <MenuItem {...item('stop', request('nodeStop'))}>Stop…</MenuItem>}
        <MenuItem
          onClick={() => goTo({ screen: 'cluster', clusterId, tab: 'journal', nodeId })}
          testId={`action-journal-${name}`}
        >
          Show logs
        </MenuItem>
        <MenuItem
          {...item('terminal', () =>
            openTerminal({ hostId, host: fleet.get()?.hosts.find((each) => each.hostId === hostId)?.name ?? name }),
          )}
        >
          Open terminal on host
        </MenuItem>
        {!stopped && (
          <MenuItem {...item('kill', request('nodeKill'))} danger>
            Kill with SIGKILL…
          </MenuItem>
        )}
      </Menu>
    </div>
  );
}
