"""What differs between Linux, macOS and Windows?

No module outside this package tests the platform or uses a call that a platform lacks.

============  =====================================================================
``signals``   ends a program on a termination signal, even if it hangs
``files``     opens, writes, syncs and replaces files
``private``   files and directories that only their owner can access
``locks``     locks that end with the process that holds them
``limits``    raises the limit on open files
``win32``     the calls of the Windows API that the standard library lacks
============  =====================================================================
"""
