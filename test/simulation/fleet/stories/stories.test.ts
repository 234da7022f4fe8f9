/** The branches of each change, as fixed stories. They share one file, because loading the engine costs more than a story. */
import './adoption.ts';
import './members.ts';
import './moved-host.ts';
import './recovery.ts';
import './restore.ts';
import './rolling.ts';
import './rotation.ts';
