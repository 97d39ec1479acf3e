/* One segment whose addresses equal its offsets, with a hash table and the kernel's version name.
   Go's runtime needs all three. */
PHDRS {
  image PT_LOAD FLAGS(5) FILEHDR PHDRS;
  dynamic PT_DYNAMIC FLAGS(4);
}
SECTIONS {
  . = SIZEOF_HEADERS;
  .hash : { *(.hash) } :image
  .dynsym : { *(.dynsym) }
  .dynstr : { *(.dynstr) }
  .gnu.version : { *(.gnu.version) }
  .gnu.version_d : { *(.gnu.version_d) }
  .dynamic : { *(.dynamic) } :image :dynamic
  .text : { *(.text*) *(.rodata*) } :image
  /DISCARD/ : { *(.eh_frame*) *(.note*) *(.comment) }
}
VERSION {
  LINUX_2.6 { global: __vdso_clock_gettime; local: *; };
}
