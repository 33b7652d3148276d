import { testRows } from './matrix.ts';
import { listGeneratedRows } from './rows/generated.ts';

testRows(listGeneratedRows());
