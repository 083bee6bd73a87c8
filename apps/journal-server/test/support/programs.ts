export * from '../../../../scripts/lib/test-programs.ts';
