export * from '../../../../tests/support/programs.ts';
