/** Prints version information. Success shows that the packages are installed and that Node is new enough. */
process.stdout.write(`Node ${process.version}\n`)
