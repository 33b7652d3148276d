import { testRows } from './matrix.ts';
import { listInitRows, listMigratedRows } from './rows/written.ts';

testRows([...listInitRows(), ...listMigratedRows()]);
