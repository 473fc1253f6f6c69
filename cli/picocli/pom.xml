<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
    <modelVersion>4.0.0</modelVersion>
    <parent>
        <groupId>dev.quorate</groupId>
        <artifactId>quorate</artifactId>
        <version>0.1.0-SNAPSHOT</version>
        <relativePath>../../pom.xml</relativePath>
    </parent>

    <artifactId>quorate-picocli</artifactId>
    <name>Quorate: picocli for this Java</name>
    <description>
        picocli's unmodified sources, compiled for the current Java version. The published jar contains Java 5 class
        files, which the JVM's startup cache skips. That would add about 0.1 s to every command.
    </description>

    <properties>
        <picocli.sources>${project.build.directory}/generated-sources/picocli</picocli.sources>
    </properties>

    <build>
        <sourceDirectory>${picocli.sources}</sourceDirectory>
        <plugins>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-dependency-plugin</artifactId>
                <executions>
                    <execution>
                        <id>sources</id>
                        <phase>generate-sources</phase>
                        <goals>
                            <goal>unpack</goal>
                        </goals>
                        <configuration>
                            <artifactItems>
                                <artifactItem>
                                    <groupId>info.picocli</groupId>
                                    <artifactId>picocli</artifactId>
                                    <version>${picocli.version}</version>
                                    <classifier>sources</classifier>
                                </artifactItem>
                            </artifactItems>
                            <includes>picocli/*.java</includes>
                            <outputDirectory>${picocli.sources}</outputDirectory>
                        </configuration>
                    </execution>
                </executions>
            </plugin>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-compiler-plugin</artifactId>
                <executions>
                    <execution>
                        <id>default-compile</id>
                        <configuration>
                            <showWarnings>false</showWarnings>
                            <proc>none</proc>
                            <!-- Third-party code: no lint and no static checks. -->
                            <compilerArgs combine.self="override">
                                <arg>-Xlint:none</arg>
                            </compilerArgs>
                            <annotationProcessorPaths combine.self="override"/>
                        </configuration>
                    </execution>
                </executions>
            </plugin>
        </plugins>
    </build>
</project>
