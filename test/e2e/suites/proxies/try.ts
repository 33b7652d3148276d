// The suite by itself, without a stack. Once before: test/e2e/stack/build.sh proxies
//
//   node test/e2e/suites/proxies/try.ts [--full] [--only PART_OF_A_NAME]

import { parseArgs } from 'node:util';
import { createLedger } from '../../harness/claims.ts';
import { runProxies } from './index.ts';

const { values } = parseArgs({
  options: { full: { type: 'boolean', default: false }, only: { type: 'string', multiple: true, default: [] } },
});
const ledger = createLedger(console.log);
await runProxies({ claims: ledger.of('proxies'), ...values });
console.log(`${ledger.passed()} passed, ${ledger.failed()} failed`);
process.exit(ledger.failed() === 0 ? 0 : 1);
