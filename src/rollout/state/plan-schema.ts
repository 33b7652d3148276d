export { planSchema } from '../model/plan.ts';
