// Runs the `proxies` suite without a stack. First run `test/e2e/stack/build.sh proxies` once.
//
// Usage: node test/e2e/suites/proxies/try.ts [--full] [--only PART_OF_A_NAME]

import { parseArgs } from 'node:util';
import { createLedger } from '../../harness/claims.ts';
import { runProxies } from './index.ts';

const { values } = parseArgs({
  options: { full: { type: 'boolean', default: false }, only: { type: 'string', multiple: true, default: [] } },
});
const recorder = createLedger(console.log);
await runProxies({ claims: recorder.of('proxies'), ...values });
console.log(`${recorder.passed()} passed, ${recorder.failed()} failed`);
process.exit(recorder.failed() === 0 ? 0 : 1);
