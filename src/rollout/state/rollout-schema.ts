export { rolloutSchema } from '../model/rollout.ts';
