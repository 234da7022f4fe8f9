import { LockKeyhole } from 'lucide-react';
import { lackedRole, type Need } from '../state/person.ts';
import { describeNeededRole } from '../words/obstacles.ts';
import { cn } from './class-names.ts';

/** Stands in for something that the person's role lacks, and names the role. Empty for everybody else. */
export function RoleNote({ what, needs, className }: { what: string; needs: Need | undefined; className?: string }) {
  const role = lackedRole(needs);
  if (role === null) return null;
  return (
    <p data-testid="role-note" className={cn('flex items-center gap-1.5 text-dim', className)}>
      <LockKeyhole aria-hidden className="size-3.5 shrink-0 text-faint" />
      {describeNeededRole(what, role)}
    </p>
  );
}

/** Stands in for a page that the role lacks. A link from a colleague can lead there. */
export function PageRoleNote({ needs }: { needs: Need | undefined }) {
  return <RoleNote what="This page" needs={needs} className="justify-center py-10" />;
}
