/** Keeps simulated consoles away from the real network and from real programs. */
import { ChildProcess } from 'node:child_process';
import { Socket } from 'node:net';

/** Lasts as long as the thread. The engine may take the error for a host that is away, so `onAttempt` gets it too. */
export function stayInside(onAttempt: (error: Error) => void): void {
  const refuse = (what: string): never => {
    const error = new Error(`a simulated console would have ${what}`);
    onAttempt(error);
    throw error;
  };
  Socket.prototype.connect = () => refuse('opened a real connection');
  Reflect.set(ChildProcess.prototype, 'spawn', () => refuse('started a real program'));
}
