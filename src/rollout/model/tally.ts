import { z } from 'zod';
import { count, elapsed, type Infer } from './schema.ts';

export const tally = z.object({ requests: count, failures: count });
/** What was counted of one arm. Not whole numbers where a counter has parts. */
export type Tally = Infer<typeof tally>;

/** Requests that stable answered although the route led none of them to it, and in what time. */
export const outsideTally = z.object({ requests: z.number().min(0), ms: elapsed });
