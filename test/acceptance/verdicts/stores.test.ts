import { describe } from 'vitest';
import { STORE_KINDS } from '../../sandbox/prometheus/stores.ts';
import { testRows } from './matrix.ts';
import { listDocumentedRows } from './rows/documented.ts';
import { listGeneratedRows } from './rows/generated.ts';
import { listInitRows, listMigratedRows } from './rows/written.ts';

// The input `store` names a metrics vendor, whose rows do not read Prometheus.
const rows = [...listDocumentedRows(), ...listInitRows(), ...listMigratedRows(), ...listGeneratedRows()].filter(
  ({ inputs }) => !('store' in inputs),
);

describe.each(STORE_KINDS)('behind %s', (store) => testRows(rows, store));
