import { testRows } from './matrix.ts';
import { listDocumentedRows } from './rows/documented.ts';

testRows(listDocumentedRows().filter(({ inputs }) => 'store' in inputs));
