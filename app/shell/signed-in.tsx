import { useMutation } from '@tanstack/react-query';
import { LogOut } from 'lucide-react';
import { teamMember } from '../state/person.ts';
import { signOut } from '../state/session.ts';
import { IconActionButton } from '../ui/icon-action.tsx';

/** Who is signed in to a team's console. Empty for the state directory's owner. */
export function SignedIn() {
  const { mutate: leave, error } = useMutation({ mutationFn: signOut });
  const member = teamMember();
  if (member === null) return null;
  return (
    <div className="mt-1.5 border-t border-line pt-2 pl-2.5" data-testid="signed-in">
      <div className="flex items-center gap-1">
        <p className="min-w-0 flex-1">
          <span className="sr-only">Signed in as </span>
          <span className="block truncate font-medium" title={member.name}>
            {member.name}
          </span>
          <span className="text-xs text-dim">{member.role}</span>
        </p>
        <IconActionButton icon={LogOut} label="Sign out" onClick={() => leave()} />
      </div>
      {error !== null && (
        <p role="alert" className="mt-1 text-xs text-bad">
          {error.message}
        </p>
      )}
    </div>
  );
}
