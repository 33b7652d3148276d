// Reads what the last whole release recorded on stable. The CLI loads this file without the rest of the folder.
export { parseReleaseRecord, readRecordToUndo, readReleaseRecord } from './objects/record.ts';
