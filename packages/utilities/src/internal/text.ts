export { cutLongWords } from '../long-words.ts';
export { maskPasswords } from '../passwords.ts';
export { shellWord } from '../shell-word.ts';
