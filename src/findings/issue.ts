export type { ConfigFinding as Issue } from './position.ts';
