"""What differs between Linux, macOS and Windows?

No module outside this package tests the platform or uses a call that a platform lacks.

=============  =================================================================
``signals``    ends a program on a termination signal, even if it hangs
``files``      opens, writes, syncs and replaces files
``private``    files and directories that only their owner can access
``locks``      locks that end with the process that holds them
``limits``     the limits on open files, worker processes and listening sockets
``memory``     returns free memory to the system
``errors``     error numbers whose meaning or text differs
``loop``       an event loop that survives a peer's reset
``sockets``    connections between the processes of one user
``streams``    standard streams that are closed or cannot encode Unicode
``terminal``   the terminal's output queue and job control
``shell``      splits and quotes command lines
``clipboard``  copies text with the desktop's own program
``daemon``     a background process that ends with its parent
``children``   starts, kills and suspends children that end with their parent
``cpython``    replaces a method of a built-in class
``win32``      the calls of the Windows API that the standard library lacks
=============  =================================================================
"""
